/** Reads the files that a self-contained page embeds: the plotting library's, and our own. */

import { readFile } from 'node:fs/promises'
import { plotsFile } from '../../observe/plots-file.ts'
import type { PageParts } from '../../observe/reports/self-contained.ts'
import { ownFile } from '../../util/own-files.ts'

/** The modules of a report's script, each after those that it imports. */
const MODULES = [
  'charts/numbers.js',
  'charts/elements.js',
  'charts/lines.js',
  'charts/absences.js',
  'charts/plot.js',
  'reports/report-page/page.js',
]

export async function pageParts(): Promise<PageParts> {
  const texts = (...urls: URL[]) => Promise.all(urls.map((url) => readFile(url, 'utf8')))
  const own = (name: string) => ownFile(`observe/${name}`)
  return {
    styles: await texts(plotsFile('uPlot.min.css'), own('dashboard/page/theme.css'), own('reports/report-page/page.css')),
    scripts: [...(await texts(plotsFile('uPlot.iife.min.js'))), joined(await texts(...MODULES.map(own)))],
  }
}

/**
 * Joins modules into one script, because a page that loads nothing cannot import. The modules then share one scope, so they must not
 * rename what they import or declare the same name twice.
 */
function joined(modules: readonly string[]): string {
  return `(() => {\n'use strict'\n${modules.join('\n').replace(/^import [^']+'[^']+'|^export /gm, '')}})()`
}

/** Reads the files that a self-contained page embeds: the plotting library's, and our own. */

import { readFile } from 'node:fs/promises'
import { plotsFile } from '../../observe/plots-file.ts'
import type { PageParts } from '../../observe/reports/self-contained.ts'
import { ownFile } from '../../util/own-files.ts'

export async function pageParts(): Promise<PageParts> {
  const texts = (...urls: URL[]) => Promise.all(urls.map((url) => readFile(url, 'utf8')))
  const own = (name: string) => ownFile(`observe/reports/report-page/${name}`)
  return {
    styles: await texts(plotsFile('uPlot.min.css'), ownFile('observe/dashboard/page/theme.css'), own('page.css')),
    scripts: await texts(plotsFile('uPlot.iife.min.js'), own('plots.js'), own('page.js')),
  }
}

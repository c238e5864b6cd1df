/** Reads the files that a self-contained page embeds: those of its kind, those common to all pages, and the plotting library's. */

import { readFile } from 'node:fs/promises'
import { plotsFile } from '../../observe/plots-file.ts'
import type { PageParts } from '../../observe/reports/self-contained.ts'
import { ownFile } from '../../util/own-files.ts'

/** `kind` is the folder in observe/reports that has the page's style and script. */
export async function pageParts(kind: 'simulation-page' | 'report-page'): Promise<PageParts> {
  const text = (url: URL) => readFile(url, 'utf8')
  const [style, script, ownStyle, ownScript, plotScript, plotStyle] = await Promise.all([
    text(ownFile('observe/reports/self-contained/page.css')),
    text(ownFile('observe/reports/self-contained/plots.js')),
    text(ownFile(`observe/reports/${kind}/page.css`)),
    text(ownFile(`observe/reports/${kind}/page.js`)),
    text(plotsFile('uPlot.iife.min.js')),
    text(plotsFile('uPlot.min.css')),
  ])
  return { style, script, ownStyle, ownScript, plotScript, plotStyle }
}

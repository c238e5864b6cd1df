/**
 * The dashboard's static files, read once when the server starts: our own, and those of the plotting library. No other file is ever served.
 */

import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { ownFile } from '../../util/own-files.ts'
import { plotsFile } from '../plots-file.ts'

export interface PageFile {
  readonly type: string
  readonly bytes: Buffer
}

const OWN = [
  'index.html',
  'style.css',
  'main.js',
  'connection.js',
  'dialogs.js',
  'cooperation.js',
  'curves.js',
  'names.js',
  'panels.js',
  'peers.js',
  'plot.js',
  'returns.js',
  'whole-run.js',
  'swarm.js',
  'policy.js',
  'events.js',
  'format.js',
  'search/panel.js',
  'search/panel.css',
  'board/board.js',
  'board/board.css',
  'icon.svg',
]
const PLOTS = { 'uplot.js': 'uPlot.esm.js', 'uplot.css': 'uPlot.min.css' } as const
const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
}

/** Returns the files by URL path. `/` is the page itself. */
export async function readPage(): Promise<ReadonlyMap<string, PageFile>> {
  const own = OWN.map((name): [string, URL] => [name, ownFile(`observe/dashboard/page/${name}`)])
  const plots = Object.entries(PLOTS).map(([name, file]): [string, URL] => [name, plotsFile(file)])
  const files = await Promise.all(
    [...own, ...plots].map(async ([name, url]): Promise<[string, PageFile]> => {
      const type = TYPES[name.split('.').at(-1) ?? ''] ?? 'application/octet-stream'
      return [name === 'index.html' ? '/' : `/${name}`, { type, bytes: await readFile(fileURLToPath(url)) }]
    }),
  )
  return new Map(files)
}

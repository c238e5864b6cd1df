/**
 * The dashboard's static files, read once when the server starts: our own, and those of the plotting library. No other file is ever served.
 */

import { readdir, readFile } from 'node:fs/promises'
import { extname, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ownFile } from '../../util/own-files.ts'
import { plotsFile } from '../plots-file.ts'

export interface PageFile {
  readonly type: string
  readonly bytes: Buffer
}

const PLOTS = { 'uplot.js': 'uPlot.iife.min.js', 'uplot.css': 'uPlot.min.css' } as const
const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
}

/** Returns the files by URL path. `/` is the page itself. */
export async function readPage(): Promise<ReadonlyMap<string, PageFile>> {
  // The page imports `../../charts/plot.js`. A URL cannot climb above its root, so a browser asks for `/charts/plot.js`.
  const own = [...(await filesIn('observe/dashboard/page/', '')), ...(await filesIn('observe/charts/', 'charts/'))]
  const plots = Object.entries(PLOTS).map(([name, file]): [string, URL] => [name, plotsFile(file)])
  const files = new Map<string, PageFile>()
  for (const [name, url] of [...own, ...plots]) {
    const type = TYPES[extname(name).slice(1)]
    if (type !== undefined) files.set(name === 'index.html' ? '/' : `/${name}`, { type, bytes: await readFile(url) })
  }
  // The page imports the library as a module. Adding an export to the script that reports embed saves a second copy in the package.
  const script = files.get('/uplot.js')!
  return files.set('/uplot.js', { ...script, bytes: Buffer.concat([script.bytes, Buffer.from('\nexport default uPlot\n')]) })
}

async function filesIn(path: string, prefix: string): Promise<[name: string, URL][]> {
  const folder = ownFile(path)
  const names = (await readdir(fileURLToPath(folder), { recursive: true })).map((name) => name.replaceAll(sep, '/'))
  return names.map((name) => [prefix + name, new URL(name, folder)])
}

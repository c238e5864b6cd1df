/**
 * The files of the page that turns a browser tab into a peer. They are the dashboard's files plus the peer that runs in the tab. The page
 * starts that peer first, and loads the dashboard once the peer has joined.
 */

import { readdir, readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { type PageFile, readPage } from '../../observe/dashboard/files.ts'
import { GrapevineError } from '../../util/errors.ts'
import { ownFile } from '../../util/own-files.ts'

export interface TabFile extends PageFile {
  readonly compressed: Buffer
}

/** The folder that scripts/build-tab.ts writes. */
const BUILT = './built/'
const KERNELS = ['kernels-relaxed.wasm', 'kernels-deterministic.wasm']
const compress = promisify(gzip)

/** Returns the page's files by URL path. Throws GrapevineError `page_missing`. */
export async function readTabPage(): Promise<ReadonlyMap<string, TabFile>> {
  const { '/': index, ...shown } = Object.fromEntries(await readPage())
  const page = index!.bytes.toString().replace('/main.js', '/connection.js')
  const built = (await builtNames()).map((name) => read(`${BUILT}${name}`, 'text/javascript; charset=utf-8'))
  const kernels = KERNELS.map((name) => read(`../../engines/wasm/kernels/${name}`, 'application/wasm'))
  const own = Object.fromEntries(await Promise.all([...built, ...kernels]))
  const files = Object.entries({ ...shown, ...own, '/join': { ...index!, bytes: Buffer.from(page) } })
  return new Map(
    await Promise.all(
      files.map(async ([path, file]) => [path, { ...file, compressed: await compress(file.bytes, { level: 9 }) }] as [string, TabFile]),
    ),
  )
}

/** Lists the built files. If the build is missing, this lists `peer.js` anyway, so that reading that file throws `page_missing`. */
async function builtNames(): Promise<readonly string[]> {
  const names: readonly string[] = await readdir(ownFile(`platform/browser/${BUILT}`)).catch(() => [])
  return names.includes('peer.js') ? names.filter((name) => name.endsWith('.js')) : ['peer.js']
}

async function read(file: string, type: string): Promise<[string, PageFile]> {
  try {
    return [`/${file.split('/').at(-1)}`, { type, bytes: await readFile(fileURLToPath(new URL(file, ownFile('platform/browser/')))) }]
  } catch (error) {
    const message = 'The page for browsers was not built; run npm run build, or start without --browsers.'
    throw new GrapevineError('page_missing', 'local', message, { cause: String(error) })
  }
}

/**
 * The built package of this Grapevine version, which is copied to hosts. An installed launcher sends the package that it runs itself. A
 * clone runs from its sources, so if its dist folder is outdated, it builds them into node_modules/.cache, once per version of the sources.
 */

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { move, remove } from '../platform/node/system/busy-files.ts'
import { messageOf } from '../util/errors.ts'
import { IS_SOURCE, ownFile } from '../util/own-files.ts'
import { dawnFiles } from './dawn.ts'
import { BUILD_KEPT_MS } from './limits.ts'
import { pathsBelow, type SourceFile, sourceFiles, treeId } from './tree.ts'

export interface Package {
  readonly files: readonly SourceFile[]
  /** The code of host/agent.ts as one CommonJS module. */
  readonly agent: string
  /** The files that a host gets in addition if it can use this build of Dawn. */
  dawn(build: string): Promise<readonly SourceFile[]>
}

const ROOT = fileURLToPath(ownFile('../'))
const AGENT = 'lib/launch/host/agent.cjs'

/** The path of this version's command on this machine. */
export const PROGRAM = fileURLToPath(ownFile('cli/grapevine.cjs'))

/** Matches the files that a launched peer does not need, such as type declarations and the page for browsers. */
const UNUSED = /\.d\.ts$|\/built-from\.json$|\/platform\/browser\/built\//

/** Lists the package's files, and reads the agent's code. Throws if Grapevine runs from a git clone that cannot be built. */
export async function ownPackage(): Promise<Package> {
  const root = IS_SOURCE ? await builtFolder() : ROOT
  const paths = (await pathsBelow(root, 'lib')).filter(([name]) => !UNUSED.test(name))
  const files = await sourceFiles(new Map([...paths, ['package.json', join(root, 'package.json')]]))
  const builds = new Map<string, Promise<SourceFile[]>>()
  const dawn = (build: string) => builds.get(build) ?? builds.set(build, dawnFiles(build)).get(build)!
  return { files, agent: await readFile(join(root, AGENT), 'utf8'), dawn }
}

/** The file in a built package that holds the `sourcesId` of its sources. */
export const BUILT_FROM = 'lib/launch/built-from.json'

/** A digest of everything in a clone that a build reads. */
export async function sourcesId(): Promise<string> {
  const inputs = ['package.json', 'scripts/build.ts', 'scripts/build-bundle.ts', 'scripts/build-chunks.ts', 'scripts/build-libraries.ts']
  const sources = (await pathsBelow(ROOT, 'src')).filter(([name]) => !UNUSED.test(name))
  return treeId(await sourceFiles(new Map([...sources, ...inputs.map((name) => [name, join(ROOT, name)] as const)])))
}

/** The folder with a build of this clone's current sources. The build is made now if it does not exist. */
export async function builtFolder(): Promise<string> {
  const id = await sourcesId()
  if ((await readFile(join(ROOT, 'dist', BUILT_FROM), 'utf8').catch(() => null)) === JSON.stringify(id)) return join(ROOT, 'dist')
  const cache = join(ROOT, 'node_modules/.cache/grapevine-hosts')
  const folder = join(cache, id)
  if (existsSync(folder)) return folder
  try {
    await mkdir(cache, { recursive: true })
    await removeOld(cache)
    const draft = await mkdtemp(`${folder}-`)
    await promisify(execFile)(process.execPath, ['scripts/build.ts', draft, '--no-types', '--no-prebuild'], {
      cwd: ROOT,
      windowsHide: true,
    })
    // The move fails if another launcher finished the same build first.
    await move(draft, folder).catch(async (error: unknown) => {
      await remove(draft, { recursive: true })
      if (!existsSync(folder)) throw error
    })
    return folder
  } catch (error) {
    const reason = /^.*(?:ERROR|Error \[).*/m.exec(messageOf(error))?.[0] ?? messageOf(error).split('\n')[0]
    throw new Error(`this clone of Grapevine cannot be built for it (${reason}); run npm ci in ${ROOT}`)
  }
}

async function removeOld(cache: string): Promise<void> {
  for (const name of await readdir(cache)) {
    const { mtimeMs = 0 } = await stat(join(cache, name)).catch(() => ({}) as { mtimeMs?: number })
    if (Date.now() - mtimeMs > BUILD_KEPT_MS) await remove(join(cache, name), { recursive: true })
  }
}

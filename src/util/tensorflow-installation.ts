/** Where native TensorFlow is installed, and the variables that configure it. Nothing here loads it. */
import { existsSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, dirname, isAbsolute, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ownFile } from './own-files.ts'

/** The native packages, in order of preference. Both register the backend `tensorflow`. */
const PACKAGES = ['@tensorflow/tfjs-node-gpu', '@tensorflow/tfjs-node']

const moduleFolders = new Set<string>()

/** Makes this thread search for TensorFlow first where the user's network module `file` would find its own imports. */
export function searchBeside(file: string): void {
  moduleFolders.add(dirname(file))
}

/**
 * The node_modules folders to search, in order. npm's global packages are next to a folder of executables. The Python wheel and a git clone
 * of Grapevine run their own Node, which is not the one that the user installs packages with, so the folders on PATH are considered too.
 */
export function searchedFolders({ PATH = '', npm_config_prefix, NPM_CONFIG_PREFIX } = process.env): readonly string[] {
  const isWindows = process.platform === 'win32'
  const commands = [dirname(process.execPath), ...PATH.split(delimiter)]
  const prefixes = [npm_config_prefix ?? NPM_CONFIG_PREFIX ?? '', ...(isWindows ? commands : commands.map(dirname))]
  const global = prefixes.filter(isAbsolute).map((prefix) => join(prefix, isWindows ? '' : 'lib', 'node_modules'))
  const above = (folder: string) => createRequire(join(folder, 'index.js')).resolve.paths(PACKAGES[0]!) ?? []
  return [...[...moduleFolders, process.cwd(), fileURLToPath(ownFile(''))].flatMap(above), ...global]
}

/** The folders of all installed native packages, in the order in which to try them. */
export function nativePackages(places = searchedFolders()): readonly string[] {
  const found = PACKAGES.flatMap((name) => places.map((place) => join(place, name))).filter((folder) => existsSync(folder))
  return [...new Set(found.map((folder) => realpathSync(folder)))]
}

/**
 * Sets TensorFlow's environment variables, unless the user already has. TensorFlow reads them once when it loads, and sees only those that
 * the main thread set. The thread count and oneDNN affect rounding, so a deterministic run keeps TensorFlow's defaults for them.
 */
export function configureNative({ deterministic, cores }: { readonly deterministic?: boolean; readonly cores?: number }): void {
  // Level 1 hides informational messages, but keeps warnings and errors.
  process.env.TF_CPP_MIN_LOG_LEVEL ??= '1'
  if (deterministic) return
  // TensorFlow enables oneDNN on some CPUs only; without it, strided convolutions take three times as long.
  if (process.platform === 'linux' && process.arch === 'x64') process.env.TF_ENABLE_ONEDNN_OPTS ??= '1'
  if (cores !== undefined) process.env.TF_NUM_INTRAOP_THREADS ??= String(cores)
}

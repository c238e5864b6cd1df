/**
 * The files of Dawn (the optional package `webgpu`) that a host with a GPU gets. They join the copy of Grapevine in its `node_modules`,
 * where `import('webgpu')` finds them.
 */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { pathsBelow, type SourceFile, sourceFiles } from './tree.ts'

/** The files that every build needs beside its own folder. */
const COMMON = ['package.json', 'index.js', 'LICENSE.md']

/** The files for one build, as host/dawn-build.ts names it. Empty if this machine lacks that build, so that the host trains on its CPU. */
export async function dawnFiles(build: string): Promise<SourceFile[]> {
  const folder = installedFolder()
  // The name comes from the host, and must not lead to other files.
  if (folder === null || !/^\w+-\w+$/.test(build) || !existsSync(join(folder, 'dist', build))) return []
  const paths = [...COMMON.map((name) => [name, join(folder, name)] as const), ...(await pathsBelow(folder, `dist/${build}`))]
  return sourceFiles(new Map(paths.map(([name, path]) => [`node_modules/webgpu/${name}`, path])))
}

function installedFolder(): string | null {
  try {
    return dirname(fileURLToPath(import.meta.resolve('webgpu')))
  } catch {
    return null
  }
}

/**
 * `npm run build:kernels`, also npm's prepare step: compiles src/engines/wasm/kernels/assembly into the builds beside it (what sets them apart:
 * assembly/simd.ts), and the native kernels where it can. Does nothing when all were made from these sources by this script. Exits with
 * code 1 and the compiler's message when the WebAssembly does not compile.
 */
import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MEMORY_MAXIMUM_PAGES, RESERVED_BYTES } from '../src/engines/wasm/kernels/limits.ts'
import { ADDON_FILE, HAS_NATIVE_KERNELS } from '../src/engines/wasm/kernels/native.ts'
import { isFrom, sourcesDigest, withSources } from '../src/engines/wasm/kernels/sources.ts'
import { compileAddon } from './build-native.ts'

const root = join(import.meta.dirname, '..')
const folder = join(root, 'src/engines/wasm/kernels')

/** A second entry file, for what runs in the deterministic build alone: a tab then loads it once. */
const MATHS = 'src/engines/wasm/kernels/assembly/maths/index.ts'

const builds = [
  { file: 'kernels-relaxed.wasm', flags: ['--enable', 'relaxed-simd', ...switchedOn('RELAXED')] },
  { file: 'kernels-deterministic.wasm', flags: [MATHS, ...switchedOn()] },
  { file: 'kernels-wide.wasm', flags: switchedOn('WIDE') },
  ...(HAS_NATIVE_KERNELS ? [{ file: 'kernels-native.wasm', flags: switchedOn('WIDE', 'NATIVE') }] : []),
]

const flags = [
  ...['-O3', '--converge', '--noAssert', '--runtime', 'stub', '--enable', 'simd', '--enable', 'threads'],
  ...['--importMemory', '--sharedMemory', '--initialMemory', '1', '--maximumMemory', String(MEMORY_MAXIMUM_PAGES)],
  // Constants of the compiler, if there are any, lie below the part of the memory that is handed out.
  ...['--memoryBase', String(RESERVED_BYTES / 2)],
]

const digest = sourcesDigest()!
const outdated = builds.filter(({ file }) => !isUpToDate(join(folder, file)))
for (const { file, flags: own } of outdated) await compile(file, own)
if (outdated.length > 0) console.log(`kernels: built ${outdated.map(({ file }) => file).join(', ')}`)
const addon = HAS_NATIVE_KERNELS && !isUpToDate(ADDON_FILE) ? compileAddon() : null
if (addon !== null) replace(ADDON_FILE, addon)
// A package does not check what its files were made from.
else if (!isUpToDate(ADDON_FILE)) rmSync(ADDON_FILE, { force: true })

function switchedOn(...names: string[]): string[] {
  return ['RELAXED', 'WIDE', 'NATIVE'].flatMap((name) => ['--use', `${name}=${Number(names.includes(name))}`])
}

/** Written beside its place and moved there, so that another process never reads half a file. */
function replace(file: string, bytes: Uint8Array): void {
  writeFileSync(`${file}.${process.pid}`, withSources(bytes, digest))
  renameSync(`${file}.${process.pid}`, file)
}

function isUpToDate(file: string): boolean {
  return existsSync(file) && isFrom(readFileSync(file), digest) && modified(file) >= modified(import.meta.filename)
}

function modified(file: string): number {
  return statSync(file).mtimeMs
}

async function compile(file: string, own: readonly string[]): Promise<void> {
  // Only now: loading the compiler takes longer than finding that there is nothing to do.
  const asc = await import('assemblyscript/asc')
  const draft = `src/engines/wasm/kernels/${file}.${process.pid}`
  const { error, stderr } = await asc.main(['src/engines/wasm/kernels/assembly/index.ts', '--baseDir', root, ...flags, ...own, '-o', draft])
  if (error !== null) {
    rmSync(join(root, draft), { force: true })
    console.error(`kernels: ${file} does not compile\n${String(stderr)}`)
    process.exit(1)
  }
  replace(join(folder, file), readFileSync(join(root, draft)))
}

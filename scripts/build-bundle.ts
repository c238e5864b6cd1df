/**
 * The JavaScript of the built package: every entry (the command, the library, each thread) under its path in src, what several of them share in
 * `shared/`, and the libraries they use inside, so that the package needs no other (Dawn is optional). TensorFlow.js is a file of its own, because it is seldom
 * loaded and CommonJS.
 */

import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative, sep } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { PLOTS_FILES, plotsFile } from '../src/observe/plots-file.ts'
import { fewerChunks, withoutRepeatedImports } from './build-chunks.ts'
import { type Library, librariesIn, libraryFolders, TAB_LIBRARIES } from './build-libraries.ts'

const root = join(import.meta.dirname, '..')
const src = join(root, 'src')
const require = createRequire(import.meta.url)

/** Where TensorFlow.js is used, and lies in the package. */
const TFJS_FOLDER = 'engines/tfjs'
/** Node has SIMD wherever it runs, and the backend no threads in Node: the other builds are never asked for. */
const TFJS_BINARY = 'tfjs-backend-wasm-simd.wasm'
const TFJS = `
import '@tensorflow/tfjs-core/dist/register_all_gradients'
import '@tensorflow/tfjs-core/dist/public/chained_ops/register_all_chained_ops'
export * from '@tensorflow/tfjs-core'
export * from '@tensorflow/tfjs-layers'
export * from '@tensorflow/tfjs-backend-cpu'
export { setWasmPaths } from '@tensorflow/tfjs-backend-wasm'
`

/** Stands in bundled code for the way from the file that it lands in to the package's lib. */
const LIB = '__GRAPEVINE_LIB__'
/**
 * Libraries written as CommonJS ask for Node's modules by `require`, which ES modules have not. The files that do so make their own: what stands in for it
 * lies in a file that browsers load as well, for policies.
 */
const REQUIRE = "import { createRequire as makeRequire } from 'node:module'\nconst __require = makeRequire(import.meta.url)\n"
const REQUIRE_IMPORTED = /(\bimport\s*\{[^}]*?)\b__require\b,?/

/** The library says so itself where Node is too old, before anything else is loaded. */
const VERSION_CHECK = `import { createRequire as requireOf } from 'node:module'
const refusal = requireOf(import.meta.url)('./cli/node-version.cjs')(false) ?? requireOf(import.meta.url)('./cli/address-limit.cjs')(false)
if (refusal !== null) throw new Error(refusal)
`

/** Finds the package's files from its own place. */
const LOCATOR = 'util/own-files.ts'

const THREAD_ENTRIES = 'platform/node/entries'
/** The entries of threads that lie elsewhere. */
const BY_URL = ['engines/wasm/kernels/helper', 'engines/webgpu/device-thread', 'library/thread/entry']

/** One module by itself: a launcher sends it to hosts that have no file of the package yet. */
const AGENT = 'launch/host/agent'

/** A CommonJS file that is loaded by its path, and only for TypeScript that Node cannot run. */
export const TRANSLATOR = 'envs/loading/translator.cjs'

/** What a browser loads for a large policy. It is one file, which needs nothing of Node. */
const POLICY_KERNELS = 'policy-kernels'

/** A call starts this thread five times or more, and the thread needs a tenth of the shared files that hold its modules. So it gets its own. */
const BRIDGE_THREAD = 'bridge-worker'

/** Fills `lib` from the modules `entries` (paths in src without their extension) and every thread's. Returns the libraries in the package. */
export async function bundle(lib: string, entries: readonly string[]): Promise<Library[]> {
  const threads = readdirSync(join(src, THREAD_ENTRIES)).filter((name) => name.endsWith('-worker.ts') && name !== `${BRIDGE_THREAD}.ts`)
  const all = [...entries, ...threads.map((name) => `${THREAD_ENTRIES}/${name.slice(0, -3)}`), ...BY_URL]
  const entryPoints = Object.fromEntries(all.map((entry) => [entry, join(src, `${entry}.ts`)]))
  const options: BuildOptions = {
    entryPoints,
    splitting: true,
    format: 'esm',
    outdir: lib,
    chunkNames: 'shared/[hash]',
  }
  const { inputs } = (await bundled({ ...options, plugins: [keptApart] })).metafile
  const { outputFiles, metafile } = await bundled({
    ...options,
    plugins: [keptApart, fewerChunks(inputs, Object.values(entryPoints))],
  })
  const [locator = ''] =
    Object.entries(metafile.outputs).find(([, { inputs }]) => Object.keys(inputs).some((path) => path.endsWith(LOCATOR))) ?? []
  if (!/shared\/[^/]+$/.test(locator)) throw new Error(`${LOCATOR} must be bundled into shared/, not into "${locator}".`)
  for (const [path, text] of withoutRepeatedImports(new Map(outputFiles.map(({ path, text }) => [path, text])))) {
    const way = relative(dirname(path), lib).split(sep).join('/') || '.'
    const own = text.replace(REQUIRE_IMPORTED, '$1')
    write(path, (own === text ? '' : REQUIRE) + own.replaceAll(LIB, way))
  }
  write(join(lib, 'node-version.js'), VERSION_CHECK)
  write(join(lib, 'index.js'), `import './node-version.js'\n${readFileSync(join(lib, 'index.js'), 'utf8')}`)
  const tfjs = await bundled({
    stdin: { contents: TFJS, resolveDir: root },
    format: 'cjs',
    // Layers know their class by a string, so names can go. Lines stay short enough for Node to print one.
    minify: true,
    lineLimit: 500,
    outfile: join(lib, TFJS_FOLDER, 'tfjs.cjs'),
  })
  const agent = await bundled({
    entryPoints: [join(src, `${AGENT}.ts`)],
    format: 'cjs',
    outfile: join(lib, `${AGENT}.cjs`),
  })
  const translator = await bundled({ entryPoints: [join(src, TRANSLATOR)], format: 'cjs', outfile: join(lib, TRANSLATOR) })
  // The bundle lies in shared/, because it contains LOCATOR.
  const bridge = await bundled({
    entryPoints: [join(src, THREAD_ENTRIES, `${BRIDGE_THREAD}.ts`)],
    format: 'esm',
    outdir: join(lib, 'shared'),
    // The entry explains why top-level `await` must fail the build.
    supported: { 'top-level-await': false },
    plugins: [pureCatalogue],
  })
  write(join(lib, THREAD_ENTRIES, `${BRIDGE_THREAD}.js`), `import '../../../shared/${BRIDGE_THREAD}.js'\n`)
  const kernels = await bundled({
    entryPoints: [join(src, `${POLICY_KERNELS}.ts`)],
    format: 'esm',
    outdir: lib,
    minify: true,
    platform: 'browser',
    target: 'es2022',
    alias: { 'node:fs': join(src, 'platform/browser/substitutes/files.ts') },
  })
  const apart = [tfjs, agent, translator, bridge, kernels]
  for (const { path, text } of apart.flatMap((one) => one.outputFiles)) write(path, text)
  copyFileSync(join(dirname(require.resolve('@tensorflow/tfjs-backend-wasm')), TFJS_BINARY), join(lib, TFJS_FOLDER, TFJS_BINARY))
  mkdirSync(join(lib, 'observe/uplot'), { recursive: true })
  for (const name of PLOTS_FILES) copyFileSync(plotsFile(name), join(lib, 'observe/uplot', name))
  const plots = relative(root, dirname(require.resolve('uplot/package.json')))
  const ofTab: string[] = JSON.parse(readFileSync(join(root, TAB_LIBRARIES), 'utf8'))
  return librariesIn([...[metafile, ...apart.map((one) => one.metafile)].flatMap(libraryFolders), ...ofTab, plots])
}

function bundled(options: BuildOptions) {
  return build({
    // Names and short lines stay: Node shows the line of an error that nobody caught, and some errors are known by the name of their class.
    minifySyntax: true,
    minifyWhitespace: true,
    lineLimit: 200,
    platform: 'node',
    target: 'node24',
    // Its ES module has another default export than the CommonJS file that Node loads for the source tree.
    alias: { gifenc: 'gifenc/dist/gifenc.js' },
    ...options,
    bundle: true,
    // Dawn is a native addon, which npm installs beside the package.
    external: ['webgpu'],
    mainFields: ['module', 'main'],
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
  })
}

const keptApart: Plugin = {
  name: 'kept apart',
  setup({ onResolve }) {
    onResolve({ filter: /\/policy-kernels\.ts$/ }, () => ({ path: `${LIB}/${POLICY_KERNELS}.js`, external: true }))
    onResolve({ filter: /^@tensorflow\/tfjs(-backend-wasm)?$/ }, () => ({ path: `${LIB}/${TFJS_FOLDER}/tfjs.cjs`, external: true }))
  },
}

/** Lets a bundle that never reads the list of built-in environments drop them, with their physics engine. */
const pureCatalogue: Plugin = {
  name: 'pure catalogue',
  setup({ onResolve }) {
    onResolve({ filter: /builtin\/catalogue\.ts$/ }, ({ path, resolveDir }) => ({ path: join(resolveDir, path), sideEffects: false }))
  },
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

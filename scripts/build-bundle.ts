/**
 * The JavaScript of the built package: every entry (the command, the library, each thread) under its path in src, what several of them share in
 * `shared/`, and the libraries they use inside, so that the package needs no other. TensorFlow.js is a file of its own, because it is seldom
 * loaded and CommonJS.
 */

import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative, sep } from 'node:path'
import { type BuildOptions, build, type Plugin, transform } from 'esbuild'
import { PLOTS_FILES, plotsFile } from '../src/observe/plots-file.ts'
import { fewerChunks } from './build-chunks.ts'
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
const REQUIRE_IMPORTED = /^(import \{[^}]*?)\b__require\b,?/m

/** The line with which esbuild names the file of each part of a bundle. */
const SOURCE_COMMENT = /^\/\/ (?:src|node_modules)\/\S+\n/gm

/** The library says so itself where Node is too old, before anything else is loaded. */
const VERSION_CHECK = `import { createRequire as requireOf } from 'node:module'
const refusal = requireOf(import.meta.url)('./cli/node-version.cjs')(false) ?? requireOf(import.meta.url)('./cli/address-limit.cjs')(false)
if (refusal !== null) throw new Error(refusal)
`

/** Finds the package's files from its own place. */
const LOCATOR = 'util/own-files.ts'

const THREAD_ENTRIES = 'platform/node/entries'
/** The entries of threads that lie elsewhere. */
const BY_URL = ['engines/wasm/kernels/helper', 'library/thread/entry']

/** One module by itself: a launcher sends it to hosts that have no file of the package yet. */
const AGENT = 'launch/host/agent'

/** A call starts this thread five times or more, and the thread needs a tenth of the shared files that hold its modules. So it gets its own. */
const BRIDGE_THREAD = 'bridge-worker'

/** Files of this many characters lose their indentation, which is a tenth of their packed size. They keep their names and short lines. */
const COMPACTED_FROM = 400_000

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
  const { inputs } = (await bundled({ ...options, plugins: [tfjsApart] })).metafile
  const { outputFiles, metafile } = await bundled({
    ...options,
    plugins: [tfjsApart, withoutComments, fewerChunks(inputs, Object.values(entryPoints))],
  })
  const [locator = ''] =
    Object.entries(metafile.outputs).find(([, { inputs }]) => Object.keys(inputs).some((path) => path.endsWith(LOCATOR))) ?? []
  if (!/shared\/[^/]+$/.test(locator)) throw new Error(`${LOCATOR} must be bundled into shared/, not into "${locator}".`)
  for (const { path, text } of outputFiles) {
    const way = relative(dirname(path), lib).split(sep).join('/') || '.'
    const own = text.replace(REQUIRE_IMPORTED, '$1')
    const whole = (own === text ? '' : REQUIRE) + own.replaceAll(LIB, way).replaceAll(SOURCE_COMMENT, '')
    write(path, whole.length < COMPACTED_FROM ? whole : (await transform(whole, { minifyWhitespace: true, lineLimit: 200 })).code)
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
    plugins: [withoutComments],
  })
  // The bundle lies in shared/, because it contains LOCATOR.
  const bridge = await bundled({
    entryPoints: [join(src, THREAD_ENTRIES, `${BRIDGE_THREAD}.ts`)],
    format: 'esm',
    outdir: join(lib, 'shared'),
    // The entry explains why top-level `await` must fail the build.
    supported: { 'top-level-await': false },
    plugins: [withoutComments, pureCatalogue],
  })
  write(join(lib, THREAD_ENTRIES, `${BRIDGE_THREAD}.js`), `import '../../../shared/${BRIDGE_THREAD}.js'\n`)
  for (const { path, text } of [...tfjs.outputFiles, ...agent.outputFiles, ...bridge.outputFiles])
    write(path, text.replaceAll(SOURCE_COMMENT, ''))
  copyFileSync(join(dirname(require.resolve('@tensorflow/tfjs-backend-wasm')), TFJS_BINARY), join(lib, TFJS_FOLDER, TFJS_BINARY))
  mkdirSync(join(lib, 'observe/uplot'), { recursive: true })
  for (const name of PLOTS_FILES) copyFileSync(plotsFile(name), join(lib, 'observe/uplot', name))
  // uPlot publishes its module unminified only.
  const plots = join(lib, 'observe/uplot/uPlot.esm.js')
  await build({ entryPoints: [plots], outfile: plots, allowOverwrite: true, minify: true })
  // The tab's libraries include uPlot.
  const ofTab: string[] = JSON.parse(readFileSync(join(root, TAB_LIBRARIES), 'utf8'))
  return librariesIn([...[metafile, tfjs.metafile, agent.metafile, bridge.metafile].flatMap(libraryFolders), ...ofTab])
}

function bundled(options: BuildOptions) {
  return build({
    ...options,
    bundle: true,
    platform: 'node',
    target: 'node24',
    mainFields: ['module', 'main'],
    // Its ES module has another default export than the CommonJS file that Node loads for the source tree.
    alias: { gifenc: 'gifenc/dist/gifenc.js' },
    // Names and lines stay: Node shows the line of an error that nobody caught, and some errors are known by the name of their class.
    minifySyntax: true,
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
  })
}

const tfjsApart: Plugin = {
  name: 'TensorFlow.js apart',
  setup({ onResolve }) {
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

/** esbuild keeps the comments of class members and properties unless it minifies whitespace. The bundle is printed with lines again. */
const withoutComments: Plugin = {
  name: 'without comments',
  setup({ onLoad }) {
    onLoad({ filter: /\.[jt]s$/, namespace: 'file' }, async ({ path }) => {
      const text = readFileSync(path, 'utf8')
      // This annotation is a comment that lets bundlers drop unused code.
      if (text.includes('__PURE__')) return undefined
      const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } }
      return { contents: (await transform(text, { loader: path.endsWith('.ts') ? 'ts' : 'js', minifyWhitespace: true, tsconfigRaw })).code }
    })
  },
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/**
 * `npm run build:tab`, also a step of `npm run build`: bundles the peer that runs in a browser tab (src/platform/browser) into src/platform/browser/built. Which module
 * stands in for one that needs Node is told by "browser" in package.json; what stands in for Node's own modules is named here, and what
 * libraries bring and no tab uses in build-tab-left-out.ts. Leaves with 1 where the peer's core imports another one. `--largest` lists what weighs most.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { ALGORITHMS, DEFAULT_ALGORITHM } from '../src/learn/algorithms/registry.ts'
import { leftOut } from './build-tab-left-out.ts'

const root = join(import.meta.dirname, '..')
const out = 'src/platform/browser/built'
const standIns = join(root, 'src/platform/browser/substitutes')
const standIn = (name: string) => join(standIns, name)

const peer = join(root, 'src/platform/browser/peer.ts')

/**
 * esbuild makes a file for each set of lazy parts that share some code, and many small files compress badly. So each `import()` leads to a module that
 * imports the whole peer, which is loaded by then, and the peer stays one file however many parts there are.
 */
const lazyParts: Plugin = {
  name: 'lazy parts',
  setup({ onResolve, onLoad, resolve }) {
    onResolve({ filter: /^lazy-part$/ }, ({ pluginData }) => pluginData)
    onResolve({ filter: /./ }, async ({ kind, path, resolveDir }) => {
      if (kind !== 'dynamic-import') return null
      // A stand-in loads what it stands for.
      const part =
        resolveDir === standIns ? { path: join(resolveDir, path) } : await resolve(path, { kind: 'import-statement', resolveDir })
      return { path: part.path, namespace: 'lazy', pluginData: part }
    })
    onLoad({ filter: /./, namespace: 'lazy' }, ({ pluginData }) => ({
      contents: `import ${JSON.stringify(peer)}; export * from 'lazy-part'`,
      resolveDir: root,
      pluginData,
    }))
  },
}

const otherAlgorithms: Plugin = {
  name: 'other algorithms',
  setup({ onResolve, onLoad }) {
    const others = ALGORITHMS.filter((id) => id !== DEFAULT_ALGORITHM)
    onResolve({ filter: /^other-algorithms$/ }, ({ path }) => ({ path, namespace: 'made' }))
    onLoad({ filter: /^other-algorithms$/, namespace: 'made' }, () => ({
      contents: others.map((id) => `export * from './${id}/algorithm.ts'`).join('\n'),
      resolveDir: join(root, 'src/learn/algorithms'),
    }))
  },
}

rmSync(join(root, out), { recursive: true, force: true })
const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: { peer, connection: 'src/platform/browser/connection.ts', uplot: 'uplot' },
  outdir: out,
  bundle: true,
  splitting: true,
  chunkNames: 'part-[hash]',
  format: 'esm',
  platform: 'browser',
  target: 'es2024',
  minify: true,
  legalComments: 'none',
  alias: {
    '@libp2p/logger': standIn('logger.ts'),
    'node:events': standIn('events.ts'),
    'node:fs': standIn('files.ts'),
    'node:path': standIn('files.ts'),
    'node:perf_hooks': standIn('perf-hooks.ts'),
  },
  plugins: [lazyParts, otherAlgorithms, leftOut],
  metafile: true,
  logLevel: 'warning',
})
if (process.argv.includes('--largest')) {
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs))
  const largest = inputs.sort(([, a], [, b]) => b.bytesInOutput - a.bytesInOutput).slice(0, 40)
  for (const [path, { bytesInOutput }] of largest) console.log(`${bytesInOutput}  ${path}`)
}

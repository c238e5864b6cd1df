/**
 * `npm run build:tab`, also a step of `npm run build`: bundles the peer that runs in a browser tab (src/platform/browser) into src/platform/browser/built.
 * "browser" in package.json names the substitutes of our modules that need Node, and `alias` below those of Node's own. Exits with code 1 where the
 * peer's core imports another one. `--largest` lists what weighs most.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { libraryFolders, TAB_LIBRARIES } from './build-libraries.ts'

const root = join(import.meta.dirname, '..')
const out = 'src/platform/browser/built'
const standIn = (name: string) => join(root, 'src/platform/browser/substitutes', name)

/** Leaves out gossipsub's table of Prometheus metrics (21 kB), which it reads only if it is given a register. Its other exports stay. */
const withoutGossipMetrics: Plugin = {
  name: 'without-gossip-metrics',
  setup(bundler) {
    bundler.onLoad({ filter: /gossipsub.dist.src.metrics\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace('export function getMetrics(', 'export const getMetrics = null; function unused('),
    }))
  },
}

/** Leaves out the help texts of flags and hyperparameters, and the presets' measured results. A tab prints no help, and creates no run. */
const withoutHelp: Plugin = {
  name: 'without-help',
  setup(bundler) {
    bundler.onLoad({ filter: /(flag-table|algorithms.(rules|conversions|\w+.hyperparameters))\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(/\b(help|about):\s+('[^']*'|"[^"]*"|`[^`]*`)/g, "$1: ''"),
      loader: 'ts',
    }))
    bundler.onLoad({ filter: /algorithms.\w+.presets\.json$/ }, ({ path }) => ({
      contents: JSON.stringify(JSON.parse(readFileSync(path, 'utf8')), (key, value) => (key === 'result' ? null : value)),
      loader: 'json',
    }))
  },
}

/** Leaves out secp256k1, RSA and ECDSA (30 kB), which libp2p supports for peer ids. Grapevine accepts only Ed25519 keys. */
const withoutOtherKeys: Plugin = {
  name: 'without-other-keys',
  setup(bundler) {
    bundler.onLoad({ filter: /@noble.curves.secp256k1\.js$/ }, () => ({ contents: 'export const secp256k1 = null' }))
    // These modules read and generate such keys. Each of their functions becomes one that throws, as libp2p does for a malformed key.
    bundler.onLoad({ filter: /@libp2p.crypto.dist.src.keys.(rsa|ecdsa).utils\.js$/ }, ({ path }) => {
      const functions = [...readFileSync(path, 'utf8').matchAll(/^export (?:async )?function (\w+)/gm)]
      const names = functions.map(([, name]) => `refuse as ${name}`).join(', ')
      return { contents: `function refuse() { throw new Error('Only Ed25519 keys are supported') } export { ${names} }` }
    })
  },
}

/** Leaves out libp2p's debug messages, but not its errors. A call that is marked as pure is dropped, and its arguments are still evaluated. */
const withoutDebugMessages: Plugin = {
  name: 'without-debug-messages',
  setup(bundler) {
    bundler.onLoad({ filter: /node_modules.(@chainsafe.|@)?libp2p.*\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(/^\s*(?=(\w+\.)?log(\.trace)?\()/gm, '$&/* @__PURE__ */ '),
    }))
  },
}

/** Only the catalogue and MinAtar's specs get the substitute, which itself imports the real modules on demand. */
const environmentsOnDemand: Plugin = {
  name: 'environments-on-demand',
  setup(bundler) {
    bundler.onResolve({ filter: /^\.\/lander\/lander\.ts$/ }, () => ({ path: standIn('on-demand.ts') }))
    bundler.onResolve({ filter: /^\.\/games\.ts$/ }, ({ resolveDir }) =>
      resolveDir.endsWith('minatar') ? { path: standIn('on-demand.ts') } : undefined,
    )
  },
}

const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: { peer: 'src/platform/browser/peer.ts', connection: 'src/platform/browser/connection.ts' },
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
    'node:events': standIn('events.ts'),
    'node:fs': standIn('files.ts'),
    'node:path': standIn('files.ts'),
    'node:perf_hooks': standIn('perf-hooks.ts'),
  },
  plugins: [withoutGossipMetrics, withoutHelp, withoutOtherKeys, withoutDebugMessages, environmentsOnDemand],
  metafile: true,
  logLevel: 'warning',
})
// Outdated files are removed only now, because a daemon or another build may be reading this folder.
const current = [TAB_LIBRARIES, ...Object.keys(metafile.outputs)]
for (const name of readdirSync(join(root, out))) if (!current.includes(`${out}/${name}`)) rmSync(join(root, out, name))
writeFileSync(join(root, TAB_LIBRARIES), JSON.stringify(libraryFolders(metafile)))
if (process.argv.includes('--largest')) {
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs))
  const largest = inputs.sort(([, a], [, b]) => b.bytesInOutput - a.bytesInOutput).slice(0, 40)
  for (const [path, { bytesInOutput }] of largest) console.log(`${bytesInOutput}  ${path}`)
}

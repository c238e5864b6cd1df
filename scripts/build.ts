/**
 * `npm run build [-- FOLDER]`, also npm's prepare step: makes FOLDER (default dist) the publishable package: JavaScript, types and data files in lib/,
 * and a package.json with `engines` and without anything that only development needs. `npm pack ./dist` then makes the tarball. `--no-types` leaves the
 * declarations out, for the wheel; `--no-prebuild` takes the kernels and the tab as they are in src, for the hosts of a clone.
 * Exits with code 1 when a step fails.
 *
 * lib/ takes the place of src/, so that a path relative to a module (../../package.json) means the same in both trees. What this tree's own
 * package.json exports lies in dist, too, so that a git URL or a clone beside a project can be installed: Node runs no TypeScript of packages.
 */
import { spawnSync } from 'node:child_process'
import { copyFileSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { OLDEST_NODE } from '../src/launch/limits.ts'
import { BUILT_FROM, sourcesId } from '../src/launch/package.ts'
import { bundle, TRANSLATOR } from './build-bundle.ts'
import { declarationOf, librariesIn, licences, TAB_LIBRARIES, writeLibraryManifests } from './build-libraries.ts'

const root = join(import.meta.dirname, '..')
const { values, positionals } = parseArgs({
  options: { types: { type: 'boolean', default: true }, prebuild: { type: 'boolean', default: true } },
  allowNegative: true,
  allowPositionals: true,
})
const out = resolve(positionals[0] ?? join(root, 'dist'))
const NODE_RANGE = `>=${OLDEST_NODE}`

/** What may be imported of the package, and the modules behind it. */
const ENTRIES = [
  ['.', 'index'],
  ['./policy', 'policy'],
] as const
/** What Node imports in place of `policy`. */
const POLICY_IN_NODE = 'policy-node'
/** Dawn is optional, and is not bundled. The wheel and the copies on hosts contain it. */
const DAWN = 'node_modules/webgpu'

rmSync(out, { recursive: true, force: true })
if (values.prebuild) run(join(root, 'scripts/build-kernels.ts'))
if (values.prebuild || !existsSync(join(root, TAB_LIBRARIES))) run(join(root, 'scripts/build-tab.ts'))
const builtFrom = await sourcesId()
const modules = ENTRIES.map(([, module]) => module)
if (values.types) await writeTypes()
const libraries = await bundle(join(out, 'lib'), [...modules, POLICY_IN_NODE, 'cli/main'])
writeFileSync(join(out, 'lib/LICENSES'), licences([...libraries, ...librariesIn(existsSync(join(root, DAWN)) ? [DAWN] : [])]))
// Data files: everything in src that is neither bundled, nor the package for Python, nor the sources of the kernels, nor there to load TypeScript.
const left = [
  TAB_LIBRARIES,
  `src/${TRANSLATOR}`,
  'src/python',
  'src/engines/wasm/kernels/assembly',
  'src/engines/wasm/kernels/native',
  'src/platform/node/strip-cache.cjs',
  'src/platform/node/entries/source-worker.cjs',
].map((path) => join(root, path))
cpSync(join(root, 'src'), join(out, 'lib'), {
  recursive: true,
  filter: (path) => !/(\.ts|\.md|presets\.json|__pycache__)$/.test(path) && !left.includes(path),
})
writePackage()
writeLibraryManifests(out)
for (const name of ['README.md', 'LICENSE']) copyFileSync(join(root, name), join(out, name))
// Python caches its bytecode here when the build is run before it is packed.
writeFileSync(join(out, '.npmignore'), '__pycache__\n')
// Last, so that only a whole build says so.
writeFileSync(join(out, BUILT_FROM), JSON.stringify(builtFrom))

async function writeTypes(): Promise<void> {
  const compiler = dirname(createRequire(import.meta.url).resolve('@typescript/native/package.json'))
  run(join(compiler, 'bin/tsc'), '-p', 'tsconfig.build.json', '--outDir', join(out, 'lib'))
  // Only now: a build without types has no TypeScript installed.
  const { hideTensorflowTypes, keepPublicTypes } = await import('./build-types.ts')
  keepPublicTypes(join(out, 'lib'), modules)
  hideTensorflowTypes(out)
}

function run(script: string, ...args: string[]): void {
  const { status } = spawnSync(process.execPath, [script, ...args], { cwd: root, stdio: 'inherit' })
  if (status !== 0) {
    console.error(`build: ${script} failed`)
    process.exit(1)
  }
}

function readJson(path: string): Record<string, unknown> {
  return JSON.parse(readFileSync(path, 'utf8'))
}

function writePackage(): void {
  const own = readJson(join(root, 'package.json'))
  const { name, version, description, keywords, license, type, optionalDependencies, peerDependencies, peerDependenciesMeta } = own
  const exports = Object.fromEntries(
    ENTRIES.map(([path, module]) => [
      path,
      { types: `./lib/${module}.d.ts`, ...(module === 'policy' && { node: `./lib/${POLICY_IN_NODE}.js` }), default: `./lib/${module}.js` },
    ]),
  )
  const bin = { grapevine: 'lib/cli/grapevine.cjs' }
  const engines = { node: NODE_RANGE }
  const manifest = { name, version, description, keywords, license, type, bin, exports, engines }
  const optional = { optionalDependencies, peerDependencies, peerDependenciesMeta }
  writeFileSync(join(out, 'package.json'), `${JSON.stringify({ ...manifest, ...optional, ...declarationOf(libraries) }, null, 2)}\n`)
}

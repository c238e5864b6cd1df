/**
 * The package as others install it, in empty projects: from a git URL, which npm clones, prepares and packs, from the tarball, and from the folder of a
 * clone, which npm links. What counts is that the installed command trains and that the library has types; sizes and times are told.
 */

import assert from 'node:assert/strict'
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, delimiter, dirname, extname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { writeLibraryManifests } from '../../scripts/build-libraries.ts'
import { hideTensorflowTypes } from '../../scripts/build-types.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { launchBrowser, skipWithoutBrowser } from '../support/browser.ts'
import { MAX_PACKED_BYTES } from '../support/built.ts'
import { TestDaemon } from '../support/daemon.ts'
import { withoutNative } from '../support/kernel-builds.ts'
import { NatNetwork } from '../support/nat.ts'
import { olderNode } from '../support/older-node.ts'
import { otherNodes, without } from '../support/platforms.ts'
import { readmeCommands, typeCommand } from '../support/readme.ts'
import { WITH_TENSORFLOW } from '../support/tensorflow.ts'

const root = join(import.meta.dirname, '../..')
const folder = mkdtempSync(join(tmpdir(), 'grapevine-pack-'))
const fromGit = join(folder, 'from-git')
const fromTarball = join(folder, 'from-tarball')
const fromFolder = join(folder, 'from-folder')
/** The newest that the package is for, which .ci/release installs. */
const otherNode = without('nodes') ? process.execPath : otherNodes().at(-1)!
/** Seconds that npm took, by project. */
const installing = new Map<string, number>()
/** Where npm keeps its cache and its clones. */
const workshop = join(folder, 'npm')
const installed = join(fromTarball, 'node_modules/grapevine-rl')
const COMPILER = join(root, 'node_modules/@typescript/native/bin/tsc')
/** A few seconds of training. */
const TRAINING_STEPS = 3_000
/** All that the package itself puts on the disk, of which amaro takes 3 MB. From a git URL, npm adds the libraries' sources, which `repository` leaves out. */
const MAX_INSTALLED_BYTES = 16_600_000
/** The optional package that holds Dawn (138 MB), and those that it depends on. They come on top of MAX_INSTALLED_BYTES. */
const DAWN_PACKAGES = ['webgpu', '@webgpu', 'debug', 'ms']
/** For a machine of two cores with much else to do. */
const DEADLINE_MS = 90_000

/** The environment of a command: without the settings that an outer npm passes on, and with `node` first in the PATH. */
function environment(node = process.execPath): NodeJS.ProcessEnv {
  const outer = Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith('npm_'))
  return { ...Object.fromEntries(outer), PATH: `${dirname(node)}${delimiter}${process.env.PATH}` }
}

function run(command: string, args: readonly string[], cwd: string): string {
  return execFileSync(command, args, { cwd, env: environment(), encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
}

/**
 * A repository of this tree's files whose package names none of the packages that building takes: npm would fetch all of them anew. They are found in
 * the folder above npm's clone instead.
 */
function repository(): string {
  const clone = join(folder, 'repository')
  for (const name of ['src', 'scripts', 'README.md', 'LICENSE', 'tsconfig.json', 'tsconfig.build.json', '.gitignore']) {
    cpSync(join(root, name), join(clone, name), { recursive: true })
  }
  const { dependencies, bundleDependencies, devDependencies, ...manifest } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  writeFileSync(join(clone, 'package.json'), JSON.stringify(manifest))
  // npm prepares a clone when it installs its packages, and once more when it packs it.
  writeFileSync(join(clone, '.npmrc'), 'ignore-scripts=true')
  mkdirSync(workshop)
  symlinkSync(join(root, 'node_modules'), join(workshop, 'node_modules'))
  const git = (...args: readonly string[]) => run('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], clone)
  git('init', '--quiet')
  // With the compiled kernels, which take half a minute to make.
  git('add', '--all', '--force')
  git('commit', '--quiet', '--message', 'all')
  return `git+file://${clone}`
}

async function install(project: string, what: string, node?: string, flags: readonly string[] = []): Promise<void> {
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  const env = { ...environment(node), npm_config_cache: join(workshop, 'cache') }
  const startMs = performance.now()
  await promisify(execFile)('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', ...flags, what], { cwd: project, env })
  installing.set(project, (performance.now() - startMs) / 1_000)
}

interface Packed {
  readonly filename: string
  /** Bytes of the tarball, and of what it holds. */
  readonly size: number
  readonly unpackedSize: number
  readonly files: readonly { readonly path: string }[]
}
let packed: Packed

before(async () => {
  const url = repository()
  // A clone has its packages.
  symlinkSync(join(root, 'node_modules'), join(folder, 'repository/node_modules'))
  await install(fromGit, url)
  // What npm has just prepared for the git URL is what it would prepare in the clone, except for the files that are not packed.
  cpSync(join(fromGit, 'node_modules/grapevine-rl/dist'), join(folder, 'repository/dist'), { recursive: true })
  hideTensorflowTypes(join(folder, 'repository/dist'))
  writeLibraryManifests(join(folder, 'repository/dist'))
  const report = run('npm', ['pack', '--json', '--pack-destination', folder, join(folder, 'repository/dist')], folder)
  packed = (JSON.parse(report) as Packed[])[0]!
  await Promise.all([
    install(fromFolder, '../repository', undefined, ['--ignore-scripts']),
    install(fromTarball, join(folder, packed.filename), otherNode),
  ])
})
after(() => rmSync(folder, { recursive: true, force: true }))

/** What the compiler says of programs and of all types that they lead to. */
function checked(project: string, module: 'nodenext' | 'esnext', programs: readonly string[]): string {
  const options = ['--noEmit', '--strict', '--skipLibCheck', 'false', '--target', 'es2023', '--types', 'node']
  const modules = ['--module', module, '--moduleResolution', module === 'nodenext' ? module : 'bundler', '--allowImportingTsExtensions']
  return run(process.execPath, [COMPILER, ...options, ...modules, '--typeRoots', join(root, 'node_modules/@types'), ...programs], project)
}

function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)
}

test('the tarball holds JavaScript, types and data files, and nothing of development', (context) => {
  const paths = packed.files.map((file) => file.path)
  for (const path of [
    'README.md',
    'LICENSE',
    'lib/cli/grapevine.cjs',
    'lib/cli/main.js',
    'lib/index.js',
    'lib/index.d.ts',
    'lib/observe/dashboard/page/index.html',
    'lib/observe/reports/report-page/page.css',
    'lib/observe/charts/plot.js',
    'lib/policy.js',
    'lib/policy-kernels.js',
    'lib/policy.d.ts',
    'lib/engines/wasm/kernels/kernels-wide.wasm',
    ...(withoutNative ? [] : ['lib/engines/wasm/kernels/kernels-linux-x64.node']),
    'lib/envs/python/server/bridge.py',
    'lib/platform/node/entries/learner-worker.js',
    'lib/LICENSES',
  ]) {
    assert.ok(paths.includes(path), `${path} is missing`)
  }
  const strangers = paths.filter(
    (path) =>
      !/^(package\.json|README\.md|LICENSE|node_modules\/.*\/package\.json|lib\/LICENSES|lib\/.*\.(js|d\.ts|cjs|json|wasm|node|py)|lib\/observe\/.*\.(html|css|svg))$/.test(
        path,
      ),
  )
  assert.deepEqual(strangers, [])
  // Types of what is public and of what they lead to, and of nothing else: commands and the network are not imported.
  assert.deepEqual(
    paths.filter((path) => /^lib\/(cli|swarm)\/.*\.d\.ts$/.test(path)),
    [],
  )
  assert.ok(packed.size < MAX_PACKED_BYTES, `${packed.size} bytes packed`)
  for (const project of [fromGit, fromTarball]) {
    const modules = join(project, 'node_modules')
    const bytes = bytesIn(modules) - DAWN_PACKAGES.reduce((sum, name) => sum + bytesIn(join(modules, name)), 0)
    context.diagnostic(
      `${basename(project)}: ${(bytes / 1e6).toFixed(1)} MB installed beside Dawn, ${(packed.size / 1e6).toFixed(1)} MB packed`,
    )
    assert.ok(bytes < MAX_INSTALLED_BYTES, `${bytes} bytes in ${modules}`)
  }
  const manifest = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  assert.deepEqual(manifest.engines, { node: '>=24' })
  // So npm fetches none of them.
  assert.deepEqual(manifest.bundleDependencies, Object.keys(manifest.dependencies))
  assert.deepEqual([manifest.scripts, manifest.devDependencies], [undefined, undefined])
  assert.deepEqual(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).engines, { node: '>=26' })
})

test('the installed package finds Dawn, however it was installed', () => {
  for (const lib of [
    join(installed, 'lib'),
    ...[fromGit, fromFolder].map((project) => join(project, 'node_modules/grapevine-rl/dist/lib')),
  ])
    assert.equal(run(process.execPath, ['-p', "typeof require('webgpu').create"], lib), 'function\n')
})

test('the installed command tells its version', () => {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  for (const project of [fromGit, fromTarball, fromFolder])
    assert.equal(run(join(project, 'node_modules/.bin/grapevine'), ['--version'], project).trim(), version)
})

test('the installed library loads, and its types check strictly, those of the package included', () => {
  const lines = [
    "import { createPeer, makeEnv, type PeerEvent } from 'grapevine-rl'",
    "import { loadPolicy, type Policy } from 'grapevine-rl/policy'",
    "const { observation }: { observation: Float32Array } = makeEnv('CartPole-v1').reset({ seed: 1 })",
    "createPeer({ env: 'CartPole-v1' }).on((event: PeerEvent) => console.log(event.event))",
    'export const load: (path: string) => Promise<Policy> = loadPolicy',
    'console.log(String(observation.length))',
  ]
  for (const project of [fromGit, fromTarball, fromFolder]) {
    const program = join(project, 'program.ts')
    writeFileSync(program, lines.join('\n'))
    assert.equal(run(process.execPath, [program], project).trim(), '4')
  }
  for (const module of ['nodenext', 'esnext'] as const) assert.equal(checked(fromTarball, module, ['program.ts']), '')
})

test("its types check without skipLibCheck and without Node's types, however it was installed", () => {
  const lines = [
    "import { createPeer, type NetworkContext, train } from 'grapevine-rl'",
    "import { loadPolicy } from 'grapevine-rl/policy'",
    "await using peer = createPeer({ env: 'CartPole-v1' })",
    "type Two = { kind: 'discrete'; n: 2 }",
    "const policy = await loadPolicy<{ observationSpace: Two; actionSpace: { kind: 'dict'; spaces: { side: Two } } }>('policy.safetensors')",
    'export const side: number = policy.act(1).side',
    'class Coin {',
    "  observationSpace = { kind: 'box', shape: [1], low: 0, high: 1 }",
    "  actionSpace = { kind: 'discrete', n: 2 }",
    '  async reset() { return { observation: [0] } }',
    '  step(action: number) { return { observation: [0], reward: action, terminated: true, truncated: false } }',
    '}',
    'const trained = await train(Coin, { steps: 1, nSteps: 8, signal: AbortSignal.timeout(1), callback: (now) => now.steps < 5 })',
    'export const result: [number, boolean | null] = [trained.act([0]), trained.summary.learned]',
    '// @ts-expect-error',
    'await train(() => new Coin(), { steps: 1, learningRat: 1 })',
    'export const build = ({ tf }: NetworkContext) => tf.sequential()',
  ]
  const compilerOptions = { strict: true, noEmit: true, module: 'nodenext', target: 'es2022', types: [] }
  for (const project of [fromGit, fromTarball, fromFolder]) {
    writeFileSync(join(project, 'strict.mts'), lines.join('\n'))
    writeFileSync(join(project, 'strict.json'), JSON.stringify({ compilerOptions, files: ['strict.mts'] }))
    const { status, stdout } = spawnSync(process.execPath, [COMPILER, '-p', 'strict.json'], { cwd: project, encoding: 'utf8' })
    assert.deepEqual([status, stdout], [0, ''], basename(project))
  }
  // The stand-in for the types of TensorFlow.js would hide those that a project has installed.
  for (const path of ['dist/node_modules', 'node_modules/@types/tensorflow__tfjs'])
    for (const project of [fromGit, fromTarball]) assert.ok(!existsSync(join(project, 'node_modules/grapevine-rl', path)))
})

const older = olderNode()

test('a Node that is too old hears of it from the library as from the command', {
  skip: older === null && 'the PATH has no Node older than 24',
}, () => {
  const program = join(fromTarball, 'old.mjs')
  writeFileSync(program, "import 'grapevine-rl'")
  const said = [program, join(installed, 'lib/cli/grapevine.cjs')].map((file) => {
    const { status, stderr } = spawnSync(older!, [file], { encoding: 'utf8' })
    return [
      status !== 0,
      /grapevine needs Node 24 or newer and was started by Node [\d.]+: install a newer Node from .*\./.exec(stderr)?.[0],
    ]
  })
  assert.deepEqual(said[0], said[1])
  assert.ok(said[0]?.[1] !== undefined)
})

test('what was installed any way trains and leaves, also on another Node', async (context) => {
  const args = ['start', '--until', `steps=${TRAINING_STEPS}`]
  const daemons = [fromGit, fromTarball, fromFolder].map((project) => {
    const node = project === fromTarball ? otherNode : process.execPath
    return {
      daemon: TestDaemon.spawn(context, args, { launcher: join(project, 'node_modules/.bin/grapevine'), node, stepsPerSecond: 1_000 }),
      name: `${basename(project)} on Node ${run(node, ['--version'], folder).trim()}`,
      installedIn: installing.get(project)!,
    }
  })
  for (const { daemon, name, installedIn } of daemons) {
    const { addresses } = await daemon.event('listening', DEADLINE_MS)
    assert.match(addresses[0]!, /^\/ip4\/127\.0\.0\.1\/tcp\/\d+\/p2p\/12D3KooW\w+$/)
    const stopped = await daemon.event('stopped', DEADLINE_MS)
    const last = daemon.all('stats').at(-1)!
    assert.ok(last.steps > 1000 && last.updates > 10 && last.episodes > 10, JSON.stringify(last))
    assert.ok(last.returnMean! > 9, 'no return of CartPole is below 9 on average')
    assert.ok(stopped.steps >= TRAINING_STEPS)
    assert.deepEqual(await daemon.ended, { code: 0, signal: null })
    context.diagnostic(`${name}: installed in ${installedIn.toFixed(1)} s`)
  }
})

function assertGif(path: string): void {
  const bytes = readFileSync(path)
  assert.equal(bytes.toString('latin1', 0, 6), 'GIF89a')
  assert.ok(bytes.length > 1_000, `${bytes.length} bytes`)
}

test('the installed package trains, evaluates with --gif and exports on every Node, in silence', { skip: without('nodes') }, () => {
  for (const node of [process.execPath, ...otherNodes()]) {
    const cwd = mkdtempSync(join(folder, 'node-'))
    const grapevine = (...args: readonly string[]) => {
      const { status, stdout, stderr } = spawnSync(node, [join(installed, 'lib/cli/grapevine.cjs'), ...args], { cwd, encoding: 'utf8' })
      assert.deepEqual([node, status, stderr], [node, 0, ''])
      return stdout
    }
    const meanOf = (...args: readonly string[]) => JSON.parse(grapevine('eval', ...args, '--episodes', '5', '--seed', '1', '--json')).mean
    writeFileSync(join(cwd, 'run.yaml'), grapevine('start', '--until', 'steps=20000', '--deterministic', '--dry-run'))
    grapevine('start', '--config', 'run.yaml', '--data-dir', 'run', '--no-http', '--quiet')
    const mean = meanOf('run', '--gif', 'play.gif')
    assert.ok(mean > 50, `a return of ${mean}, where random actions get 22`)
    assertGif(join(cwd, 'play.gif'))
    grapevine('export', 'run', '--out', 'policy.safetensors')
    grapevine('export', 'run', '--out', 'policy.onnx')
    assert.equal(meanOf('policy.safetensors'), mean)
    assert.ok(statSync(join(cwd, 'policy.onnx')).size > 10_000)
  }
})

const withoutNamespaces = process.env.CI !== 'true' && (NatNetwork.missing() ?? false)

test('every command of the README works with the installed package', { skip: withoutGymnasium() || withoutNamespaces }, async (context) => {
  const home = join(fromTarball, 'home')
  cpSync(join(root, 'scripts/examples'), join(home, 'scripts/examples'), { recursive: true })
  // One of them listens on every interface.
  const network = new NatNetwork()
  context.after(() => network.remove())
  const env: NodeJS.ProcessEnv = { ...environment(), HOME: home }
  const terminal = { cwd: home, env: { ...env, PATH: `${join(fromTarball, 'node_modules/.bin')}${delimiter}${env.PATH}` } }
  const { before } = network.open()
  const commands = readmeCommands()
  assert.ok(commands.length >= 8, commands.join('\n'))
  for (const command of commands) await typeCommand(command, { ...terminal, before })
  await typeCommand('node scripts/examples/load-policy.ts policy.safetensors', { ...terminal, before })
  assertGif(join(home, 'play.gif'))
})

test('the installed package runs what it seldom loads: TensorFlow.js and pages', async (context) => {
  const launcher = join(installed, 'lib/cli/grapevine.cjs')
  const network = join(root, 'scripts/examples/my-model.ts')
  const daemon = TestDaemon.spawn(context, ['start', '--network', network, '--backend', 'wasm', '--until', 'steps=100'], { launcher })
  assert.deepEqual(await daemon.ended, { code: 0, signal: null })
  const page = join(folder, 'simulation.html')
  run(process.execPath, [launcher, 'simulate', '--nodes', '2', '--rounds', '2', '--report', page], folder)
  assert.match(readFileSync(page, 'utf8'), /uPlot/)
})

test('the installed package trains on the native TensorFlow of the working folder', WITH_TENSORFLOW, async (context) => {
  const args = ['start', '--algo', 'a2c', '--engine', 'tfjs', '--backend', 'tensorflow', '--until', 'steps=200']
  const daemon = TestDaemon.spawn(context, args, { launcher: join(installed, 'lib/cli/grapevine.cjs'), cwd: root })
  assert.deepEqual(await daemon.ended, { code: 0, signal: null })
})

/** The blocks of a page whose first line names a file. */
function snippetsIn(page: string) {
  const blocks = readFileSync(join(root, page), 'utf8').matchAll(/```(?:ts|html)\n(?:\/\/|<!--) ([\w.]+).*?\n(.*?)```/gs)
  return [...blocks].map(([, name = '', text = '']) => ({ name, text }))
}
const snippets = ['docs/library.md', 'docs/guides/testing.md'].flatMap(snippetsIn)
const named = (ending: string) => snippets.map(({ name }) => name).filter((name) => name.endsWith(ending))

test('every program in the documentation checks strictly and runs', async () => {
  for (const { name, text } of snippets) writeFileSync(join(fromTarball, name), text)
  const programs = named('.ts').filter((name) => !name.endsWith('.spec.ts'))
  assert.deepEqual(programs, ['shop.ts', 'peer.ts', 'agent.ts', 'swarm.test.ts', 'lock.test.ts'])
  assert.equal(checked(fromTarball, 'nodenext', programs), '')
  const { NODE_TEST_CONTEXT: _, ...env } = { ...process.env, HOME: fromTarball } as NodeJS.ProcessEnv
  await Promise.all(
    programs.map((name) =>
      promisify(execFile)(process.execPath, name.endsWith('.test.ts') ? ['--test', name] : [name], { cwd: fromTarball, env }),
    ),
  )
})

test("the README's programs check strictly and run in a project beside a clone", () => {
  const files = snippetsIn('README.md')
  for (const { name, text } of files) writeFileSync(join(fromFolder, name), text)
  assert.deepEqual(
    files.map(({ name }) => name),
    ['sim.ts', 'corridor.ts', 'train.ts'],
  )
  assert.equal(checked(fromFolder, 'nodenext', ['corridor.ts', 'train.ts', 'sim.ts']), '')
  const env = { ...process.env, HOME: fromFolder, FORCE_COLOR: '0' }
  assert.equal(execFileSync(process.execPath, ['train.ts'], { cwd: fromFolder, env, encoding: 'utf8', stdio: 'pipe' }), '1\n')
  run(process.execPath, ['sim.ts'], fromFolder)
})

const vitest = join(root, 'node_modules/.vitest/node_modules/vitest/vitest.mjs')

test('a swarm is tested under Vitest as the documentation says', {
  skip: !existsSync(vitest) && process.env.CI !== 'true' && 'Vitest is not installed; .ci/release does that',
}, () => {
  // Where the program finds it.
  cpSync(join(root, 'node_modules/.vitest/node_modules'), join(fromTarball, 'node_modules'), { recursive: true, force: false })
  assert.match(run(process.execPath, [vitest, 'run', '--root', fromTarball, ...named('.spec.ts')], fromTarball), /1 passed/)
})

test('a policy acts in a web page without a bundler', { skip: skipWithoutBrowser }, async (context) => {
  const types: Readonly<Record<string, string>> = { '.js': 'text/javascript', '.html': 'text/html' }
  const server = createServer((request, response) => {
    response.setHeader('content-type', types[extname(request.url!)] ?? 'application/octet-stream')
    const path = request.url!.startsWith('/readme/')
      ? join(fromFolder, request.url!.slice('/readme'.length))
      : join(fromTarball, request.url!)
    response.end(existsSync(path) ? readFileSync(path) : '')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  context.after(() => server.close())
  const { context: pages, close } = await launchBrowser()
  context.after(close)
  const page = await pages.newPage()
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  writeFileSync(
    join(fromFolder, 'corridor.html'),
    `<script type="module">
      import { loadPolicy } from './node_modules/grapevine-rl/dist/lib/policy.js'
      document.title = 'In cell 2, the action is ' + (await loadPolicy('corridor.safetensors')).act(2, { deterministic: true })
    </script>`,
  )
  await page.goto(`${address}/readme/corridor.html`)
  await page.waitForFunction(() => document.title !== '')
  assert.equal(await page.title(), 'In cell 2, the action is 1')
  await page.goto(`${address}/page.html`)
  await page.waitForFunction(() => document.title !== 'loading')
  assert.match(await page.title(), /^action [01]$/)
})

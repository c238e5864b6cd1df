/** The launcher in a source tree and in a built package, under the Node that runs the tests and under too old ones, faked and (where there is one) real. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { scratchFolder } from '../../support/scratch.ts'

const folder = scratchFolder()

/** A tree with nothing but the launcher, its judgement of Node, what it loads sources with, and a `main` that prints its arguments and answers 7. */
function tree(name: 'src' | 'lib', main: string, text: string): string {
  const cli = join(folder, name, 'cli')
  mkdirSync(cli, { recursive: true })
  for (const file of ['grapevine.cjs', 'node-version.cjs', 'address-limit.cjs'])
    copyFileSync(join(import.meta.dirname, '../../../src/cli', file), join(cli, file))
  if (name === 'src') {
    mkdirSync(join(folder, 'src/platform/node'), { recursive: true })
    copyFileSync(join(import.meta.dirname, '../../../src/platform/node/strip-cache.cjs'), join(folder, 'src/platform/node/strip-cache.cjs'))
  }
  writeFileSync(join(cli, main), text)
  return join(cli, 'grapevine.cjs')
}

writeFileSync(join(folder, 'package.json'), '{"type": "module"}')
const source = tree('src', 'main.ts', 'export const main = async (args: string[]): Promise<number> => (console.log(args.join()), 7)\n')
const built = tree('lib', 'main.js', 'export const main = async (args) => (console.log(args.join()), 7)\n')

/** A preload that makes Node say it is `version`. */
function pretend(version: string): string[] {
  const file = join(folder, `${version}.cjs`)
  writeFileSync(file, `Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${version}' } })\n`)
  return ['--require', file]
}

function run(node: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync(node, args, { encoding: 'utf8' })
  return { status, stdout, stderr }
}

test('a Node that is new enough runs main with the arguments and leaves with its number', () => {
  assert.deepEqual(run(process.execPath, source, 'a', '--b'), { status: 7, stdout: 'a,--b\n', stderr: '' })
  assert.deepEqual(run(process.execPath, built, 'a', '--b'), { status: 7, stdout: 'a,--b\n', stderr: '' })
})

test('an older Node gets one sentence with both versions and the way out, and 2', () => {
  for (const [launcher, needed, versions] of [
    [source, 26, ['8.17.0', '20.20.2', '25.9.0']],
    [built, 24, ['8.17.0', '23.11.0']],
  ] as const)
    for (const version of versions)
      assert.deepEqual(run(process.execPath, ...pretend(version), launcher), {
        status: 2,
        stdout: '',
        stderr: `grapevine needs Node ${needed} or newer and was started by Node ${version}: install a newer Node from https://nodejs.org.\n`,
      })
})

test('the lowest versions and all later ones will do', () => {
  for (const version of ['26.0.0', '28.1.0']) assert.equal(run(process.execPath, ...pretend(version), source).status, 7, version)
  for (const version of ['24.0.0', '26.1.0']) assert.equal(run(process.execPath, ...pretend(version), built).status, 7, version)
})

test('a main that fails leaves with 1 and says why', () => {
  const broken = tree('src', 'main.ts', "export const main = (): Promise<number> => Promise.reject(new Error('no luck'))\n")
  const { status, stderr } = run(process.execPath, broken)
  assert.equal(status, 1)
  assert.match(stderr, /^grapevine failed: Error: no luck\n/)
})

test('Ctrl-C while a daemon is being loaded leaves with 0; afterwards the daemon decides, and other commands break off', {
  skip: process.platform === 'win32',
}, async () => {
  const main = (first: string) => `export const main = (_: string[], takeOver: () => void): Promise<number> => {
    ${first}
    console.log('loading')
    return new Promise((resolve) => setTimeout(resolve, 60_000))
  }\n`
  const ended = async (launcher: string, command: string) => {
    const child = spawn(process.execPath, [launcher, command], { stdio: ['ignore', 'pipe', 'inherit'] })
    await once(child.stdout, 'data')
    child.kill('SIGTERM')
    return once(child, 'exit')
  }
  const loading = tree('src', 'main.ts', main(''))
  for (const command of ['start', 'join']) assert.deepEqual(await ended(loading, command), [0, null])
  assert.deepEqual(await ended(loading, 'status'), [null, 'SIGTERM'])
  assert.deepEqual(await ended(tree('src', 'main.ts', main('takeOver()')), 'start'), [null, 'SIGTERM'])
})

/** The tarball, installed in an empty project. pack.test.ts has the other ways to install, other Nodes, and the documentation's programs. */
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { BUILD, MAX_PACKED_BYTES } from '../support/built.ts'
import { scratchFolder } from '../support/scratch.ts'

const PROGRAM = `
import { train } from 'grapevine-rl'
const policy = await train('./echo.mjs', { steps: 2000, seed: 1, verbose: false })
await policy.save('echo.safetensors')
console.log((await policy.evaluate({ episodes: 10 })).mean)`

const ECHO = `
export default class Echo {
  observationSpace = { kind: 'discrete', n: 2 }
  actionSpace = { kind: 'discrete', n: 2 }
  reset({ seed }) {
    this.call = (seed ?? this.call + 1) % 2
    return { observation: this.call }
  }
  step(action) {
    return { observation: this.call, reward: Number(action === this.call), terminated: true, truncated: false }
  }
}`

const root = join(import.meta.dirname, '../..')

/** The packages that `npm audit --omit=dev` asks a registry about in `cwd`, each as "NAME VERSION". */
async function audited(cwd: string, env: NodeJS.ProcessEnv): Promise<string[]> {
  const asked: string[] = []
  const registry = createServer(async (request, response) => {
    const versions: Record<string, string[]> = JSON.parse(gunzipSync(await buffer(request)).toString())
    for (const [name, all] of Object.entries(versions)) asked.push(...all.map((version) => `${name} ${version}`))
    response.end('{}')
  })
  await new Promise<void>((resolve) => registry.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`
  const flags = ['--omit=dev', '--no-offline', `--registry=${url}`, '--noproxy=127.0.0.1']
  await promisify(execFile)('npm', ['audit', ...flags], { cwd, env }).finally(() => registry.close())
  return asked
}

test('the tarball installs without a network, its library learns, its command plays the policy, and npm audits what runs', async () => {
  const cwd = scratchFolder()
  const outer = Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith('npm_'))
  const env = { ...Object.fromEntries(outer), HOME: cwd, npm_config_offline: 'true', npm_config_update_notifier: 'false' }
  const run = (command: string, ...args: string[]) => execFileSync(command, args, { cwd, env, encoding: 'utf8', stdio: 'pipe' })
  for (const [name, text] of Object.entries({ 'package.json': '{}', 'train.mjs': PROGRAM, 'echo.mjs': ECHO }))
    writeFileSync(join(cwd, name), text)

  const [{ filename, size }] = JSON.parse(run('npm', 'pack', '--json', BUILD))
  assert.ok(size < MAX_PACKED_BYTES, `${size} bytes packed`)
  run('npm', 'install', '--no-audit', '--no-fund', `./${filename}`)
  assert.ok(existsSync(join(cwd, 'node_modules/.bin/grapevine')))
  // With a network, npm would have added Dawn.
  const optionalIn = (folder: string) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).optionalDependencies
  assert.deepEqual(optionalIn(join(cwd, 'node_modules/grapevine-rl')), { webgpu: optionalIn(root).webgpu })
  assert.match(readFileSync(join(BUILD, 'lib/LICENSES'), 'utf8'), /The Dawn & Tint Authors/)

  assert.equal(run(process.execPath, 'train.mjs'), '1\n')
  const played = run('npx', 'grapevine', 'eval', 'echo.safetensors', '--env', './echo.mjs', '--deterministic', '--json')
  assert.equal(JSON.parse(played).mean, 1)

  // The build lists the libraries from the files that went into its bundles.
  const { dependencies } = JSON.parse(readFileSync(join(BUILD, 'package.json'), 'utf8'))
  const bundled = Object.values<string>(dependencies).map((target) => target.replace(/^npm:(.+)@/, '$1 '))
  for (const name of ['libp2p', '@libp2p/gossipsub', '@libp2p/websockets', '@tensorflow/tfjs-core', 'uplot'])
    assert.ok(
      bundled.some((library) => library.startsWith(`${name} `)),
      name,
    )
  for (const folder of [cwd, root]) {
    const asked = await audited(folder, env)
    const undeclared = bundled.filter((library) => !asked.includes(library))
    assert.deepEqual(undeclared, [], `npm audit misses bundled libraries in ${folder}; they belong in "dependencies": ${undeclared}`)
  }
})

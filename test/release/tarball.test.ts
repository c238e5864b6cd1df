/** The tarball, installed in an empty project. pack.test.ts has the other ways to install, other Nodes, and the documentation's programs. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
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

test('the tarball installs without a network, its library learns, and its command plays the policy', () => {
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

  assert.equal(run(process.execPath, 'train.mjs'), '1\n')
  const played = run('npx', 'grapevine', 'eval', 'echo.safetensors', '--env', './echo.mjs', '--deterministic', '--json')
  assert.equal(JSON.parse(played).mean, 1)
})

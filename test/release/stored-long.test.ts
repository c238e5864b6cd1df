/** Stored runs learn on as they did with their release, and the folders that programs of earlier releases left are continued. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { withBuiltDaemon, withoutNumpy } from '../python/support.ts'
import { SOURCE_NODE } from '../support/source-node.ts'
import { evaluate, grapevine, STORED_RUNS, TOLERANCE, unpacked } from './released.ts'

const execute = promisify(execFile)

for (const run of STORED_RUNS) {
  const { release, name, after } = run
  if (after === undefined) continue
  test(`the run ${name} of ${release} reaches the return that it reached with its release`, async () => {
    process.chdir(unpacked(release))
    await grapevine(run, 'start', '--resume', name, '--until', 'steps=30000', '--no-http', '--quiet', '--deterministic', '--actors', '0')
    const { mean } = await evaluate(run, name, '--of', 'self')
    assert.ok(mean >= (1 - TOLERANCE) * after, `a return of ${mean}, at the release ${after}`)
  })
}

for (const [release, program] of [
  ['6a90513', 'program.ts'],
  ['2ef14ae', 'program.mjs'],
  ['4d3a1b9', 'program.mjs'],
  ['5783ea86', 'program.mjs'],
  ['90f0eff2', 'program.mjs'],
] as const)
  test(`a program that uses the library of ${release} runs`, async () => {
    const cwd = unpacked(release)
    writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
    const { stdout } = await execute(process.execPath, [...SOURCE_NODE, program], { cwd, env: { ...process.env, TMPDIR: cwd } })
    assert.match(stdout, /^the program of the release runs$/m)
  })

for (const release of ['95b1df5', '19b934f', 'c3625b9', '2ef14ae', '4d3a1b9', '16cfa6a'])
  test(`a program that calls train of ${release} continues its stored runs`, { skip: withoutGymnasium() }, async () => {
    const cwd = unpacked(release)
    const { stdout } = await execute('python3', ['program.py'], { cwd, env: { ...withBuiltDaemon(), TMPDIR: cwd } })
    assert.match(stdout, /^the program of the release runs$/m)
  })

test('a training loop of 6a90513 loads its checkpoint', { skip: withoutNumpy() }, async () => {
  const cwd = unpacked('6a90513')
  const { stdout } = await execute('python3', ['loop.py'], { cwd, env: { ...withBuiltDaemon(), TMPDIR: cwd } })
  assert.match(stdout, /^the Python program of the release runs$/m)
})

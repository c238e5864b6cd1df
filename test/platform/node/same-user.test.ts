/** The folder through which one user's peers pass a run's secret. */
import assert from 'node:assert/strict'
import { chmodSync, chownSync, mkdirSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { SameUserFolder } from '../../../src/platform/node/same-user.ts'
import { scratchFolder } from '../../support/scratch.ts'

const secret = new Uint8Array(16).fill(7)
const NOBODY = 65_534

function peersIn(places: readonly string[]) {
  const due: (() => void)[] = []
  const clock = {
    after(_ms: number, act: () => void) {
      due.push(act)
      return () => undefined
    },
  }
  return { due, first: new SameUserFolder('first', clock, () => places), second: new SameUserFolder('second', clock, () => places) }
}

test("a secret is its owner's alone, is found by run and peer, outlives a cleaner of temporary files, and is withdrawn", async () => {
  const place = join(scratchFolder(), 'own')
  const { first, second, due } = peersIn([place])
  await first.offer('run', secret)
  assert.deepEqual([statSync(place).mode & 0o777, statSync(join(place, 'run-first')).mode & 0o777], [0o700, 0o600])
  const found = await Promise.all([second.secretOf('run', 'first'), second.secretOf('run', 'third'), second.secretOf('other', 'first')])
  assert.deepEqual(found, [secret, null, null])
  rmSync(place, { recursive: true })
  due.pop()!()
  await first.close()
  assert.deepEqual(readdirSync(place), [])
})

test('a place that others can enter, a link, a file and a folder of another user are neither written nor believed', async () => {
  const base = scratchFolder()
  const [shared, link, file, foreign, target, own] = ['shared', 'link', 'file', 'foreign', 'target', 'own'].map((name) => join(base, name))
  const planted = [shared!, target!, ...(process.geteuid!() === 0 ? [foreign!] : [])]
  for (const folder of planted) {
    mkdirSync(folder, { mode: 0o700 })
    writeFileSync(join(folder, 'run-planted'), secret)
  }
  chmodSync(shared!, 0o777)
  symlinkSync(target!, link!)
  writeFileSync(file!, '')
  if (planted.includes(foreign!)) chownSync(foreign!, NOBODY, NOBODY)
  const unusable = [link!, file!, join(file!, 'below'), ...planted.filter((folder) => folder !== target)]
  await peersIn(unusable).first.offer('run', secret)
  const { first, second } = peersIn([...unusable, own!])
  await first.offer('run', secret)
  assert.deepEqual([await second.secretOf('run', 'planted'), await second.secretOf('run', 'first')], [null, secret])
  for (const folder of planted) assert.deepEqual(readdirSync(folder), ['run-planted'])
})

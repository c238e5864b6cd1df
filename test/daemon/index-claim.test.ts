/** The blocks of `{index}` that peers take. Machines are sets of names here, and real processes are in e2e/index-blocks.test.ts. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, test } from 'node:test'
import { IndexClaim, type Numbered, numberedOptions } from '../../src/daemon/index-claim.ts'
import { INDEX_CHECK_WAIT_MS } from '../../src/daemon/limits.ts'
import { besideOthers } from '../../src/envs/contract/options/indexed.ts'
import { claimIndex, numberFrom, releaseIndex } from '../../src/envs/host/life/threads.ts'
import { LOCK_STALE_MS } from '../../src/platform/node/limits.ts'
import { machineNames, type NameSpace, namesIn } from '../../src/platform/node/shared-names.ts'
import { lockFromNode } from '../support/foreign-lock.ts'
import { scratchFolder } from '../support/scratch.ts'

const PORTS: Numbered = { options: { port: '{index+5000}' }, scopes: ['run'] }
const { signal } = new AbortController()
const claims: IndexClaim[] = []

afterEach(async () => {
  await Promise.all(claims.splice(0).map((claim) => claim.release()))
  numberFrom(0)
})

function place(): NameSpace {
  const held = new Set<string>()
  return async (name) => (held.has(name) ? null : held.add(name) && (async () => void held.delete(name)))
}

/** A claim on virtual time. `waited` is called after each of its pauses. */
function claimIn(spaces: readonly NameSpace[], waited: (nowMs: number) => unknown = () => undefined): IndexClaim {
  let nowMs = 0
  const sleep = async (ms: number) => {
    nowMs += ms
    await waited(nowMs)
  }
  claims.push(new IndexClaim(spaces, { now: () => nowMs, sleep }))
  return claims.at(-1)!
}

async function peer(spaces: readonly NameSpace[], numbered = PORTS, wanted = 0): Promise<number> {
  const claim = claimIn(spaces)
  await claim.forPeer(numbered, wanted, signal)
  return claim.first
}

test('peers that share a machine or a home folder get a block each, and the others number from 0', async () => {
  const [machine, home] = [place(), place()]
  const firsts = [
    await peer([machine, home]),
    await peer([machine, place()]),
    await peer([place(), home]),
    await peer([machine, home]),
    await peer([place(), place()]),
  ]
  assert.deepEqual(firsts, [0, 200, 200, 400, 0])
})

test('another run and an offset given by hand keep their numbers, and a later peer avoids that offset', async () => {
  const here = [place()]
  await peer(here)
  assert.equal(await peer(here, { ...PORTS, scopes: ['other run'] }), 0)
  assert.equal(await peer(here, { ...PORTS, options: { port: '{index+5200}' } }), 0)
  assert.equal(await peer(here, { ...PORTS, options: { port: '{ index + 5000 }' } }), 400)
})

test('a peer gets its earlier block back if that is free, and one with many instances takes several', async () => {
  const here = [place()]
  assert.deepEqual([await peer(here, PORTS, 600), await peer(here, PORTS, 600)], [600, 0])
  assert.deepEqual([await peer(here, { ...PORTS, instances: 256 }), await peer(here)], [200, 800])
})

test("a creator's block counts in its run once the run has an id", async () => {
  const here = [place()]
  const creator = claimIn(here)
  await creator.forPeer({ ...PORTS, scopes: [undefined] }, 0, signal)
  await creator.extend(PORTS)
  assert.equal(await peer(here), 200)
})

test('a check avoids running peers, and a peer waits for a check instead of moving, though not for ever', async () => {
  const here = [place()]
  const [check, stuck] = [claimIn(here), claimIn(here)]
  await check.forChecks(PORTS)
  const first = claimIn(here, (nowMs) => nowMs >= 1_000 && check.release())
  await first.forPeer(PORTS, 0, signal)
  await stuck.forChecks(PORTS)
  let waitedMs = 0
  const second = claimIn(here, (nowMs) => (waitedMs = nowMs))
  await second.forPeer(PORTS, 0, signal)
  assert.deepEqual([check.first, first.first, stuck.first, second.first, waitedMs], [0, 0, 200, 400, INDEX_CHECK_WAIT_MS])
})

test("instances count from their peer's block", async () => {
  await peer([place()], PORTS, 400)
  const indices = [claimIndex(), claimIndex()]
  for (const index of indices) releaseIndex(index)
  assert.deepEqual(indices, [400, 401])
})

test("the evaluation environment's options count only if training has no {index}", () => {
  assert.deepEqual(numberedOptions({ size: 3, port: '{index}' }, { folder: '{index}' }), { port: '{index}' })
  assert.deepEqual(numberedOptions({ size: 3 }, { folder: '{index}' }), { folder: '{index}' })
})

test('a peer on another machine holds its block in a shared home folder until its heartbeat is stale', async () => {
  const folder = scratchFolder()
  const home = [namesIn(() => folder)]
  await peer(home)
  const names = readdirSync(folder)
  const holdElsewhere = async (ageMs: number) => {
    await claims.at(-1)!.release()
    for (const name of names) {
      lockFromNode(folder, ageMs)
      renameSync(join(folder, 'lock'), join(folder, name))
    }
  }
  await holdElsewhere(0)
  assert.equal(await peer(home), 200)
  await holdElsewhere(LOCK_STALE_MS + 1_000)
  assert.equal(await peer(home), 0)
  await claims.at(-1)!.release()
  assert.deepEqual(readdirSync(folder), [])
})

test('a home folder that cannot be written stops nobody, and the machine still keeps peers apart', async () => {
  const file = join(scratchFolder(), 'file')
  writeFileSync(file, '')
  const spaces = [machineNames, namesIn(() => join(file, 'locks'))]
  const own = { ...PORTS, scopes: [randomUUID()] }
  assert.deepEqual([await peer(spaces, own), await peer(spaces, own)], [0, 200])
})

test('the advice to use {index} goes only to those who have not', () => {
  assert.match(besideOthers('Sim-v0', 'threw', false).message, /env\.port=\{index\+5000\}/)
  assert.match(besideOthers('Sim-v0', 'threw', true).message, /no other run or program uses those; another N in \{index\+N\} moves them\.$/)
})

/** With --deterministic the same command in two fresh data folders, with sockets and threads, gives the same run, and peers of one run explore apart. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPeer } from '../../src/daemon/daemon.ts'
import { ALGORITHMS } from '../../src/learn/algorithms/registry.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

const quiet = { debug() {}, info() {}, warn() {}, error() {} }

/** Where a deterministic daemon stands after `steps` steps: its training episodes, and what its replica then makes of forty others. */
async function outcome(algo: string, steps: number, randomSeed: number): Promise<unknown> {
  const dataDir = mkdtempSync(join(tmpdir(), 'gv-'))
  // Small updates, and a task with numbers, for sac.
  const own = algo === 'sac' ? { env: 'Pendulum-v1', set: ['layers=16', 'batchSize=16'] } : {}
  const flags = { ...own, algo, 'data-dir': dataDir, actors: 0, deterministic: true, seed: 3, until: `steps=${steps}`, 'eval-every': steps }
  const settings = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed })
  const daemon = createPeer(settings, { log: quiet })
  const events: PeerEvent[] = []
  daemon.on((event) => {
    events.push(event)
    if (event.event === 'evaluation') standing = daemon.status()
  })
  let standing: ReturnType<typeof daemon.status> | null = null
  try {
    await daemon.start()
    await daemon.finished
    await daemon.stop()
    const listening = events.find((event) => event.event === 'listening')
    const { steps: made, updates, episodes, returnMean } = standing!
    return { run: listening?.run, made, updates, episodes, returnMean, evaluations: events.filter(({ event }) => event === 'evaluation') }
  } finally {
    rmSync(dataDir, { recursive: true, force: true })
  }
}

for (const algo of ALGORITHMS) {
  test(`--deterministic gives the same run twice with ${algo}`, { timeout: 60_000 }, async () => {
    const first = await outcome(algo, 3_000, 1)
    const { evaluations, returnMean } = first as { evaluations: unknown[]; returnMean: number }
    assert.equal(evaluations.length, 1)
    assert.ok(returnMean > (algo === 'sac' ? -2_000 : 5))
    assert.deepEqual(await outcome(algo, 3_000, 2), first)
  })
}

test('deterministic peers of one run explore apart, each the same again, also after it was resumed', async () => {
  const flags = { deterministic: true }
  const set = { checkpointSeconds: 1 }
  /** What the draws of a peer come from. */
  const streamOf = async (swarm: VirtualSwarm, { peer }: VirtualPeer) => {
    const { 'algorithm/random': random } = await swarm.during(peer.run.learner.saveState({ replay: false }))
    return [...random!].slice(0, 3)
  }
  const twice: number[][][] = []
  for (let i = 0; i < 2; i++) {
    const swarm = new VirtualSwarm()
    const storage = new MemoryStorage()
    const founder = await swarm.add({ flags, set })
    const joiner = await swarm.add({ join: founder.network.addresses(), flags, set, storage })
    const streams = [await streamOf(swarm, founder), await streamOf(swarm, joiner)]
    assert.notDeepEqual(streams[0], streams[1])
    twice.push(streams)
    await swarm.until(() => joiner.of('checkpoint').length > 1, 30_000, 'a checkpoint')
    await joiner.crash()
    const resumed = await swarm.add({ flags, set, storage, resume: { as: 2 } })
    assert.deepEqual([founder.peer.run.joined, resumed.peer.run.joined], [false, true])
    await resumed.leave()
    await founder.leave()
  }
  assert.deepEqual(twice[1], twice[0])
})

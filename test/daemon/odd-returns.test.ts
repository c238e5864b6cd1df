import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchReturns } from '../../src/daemon/warnings/learner.ts'
import { oddReturns, type ReturnHistory, withReadings } from '../../src/daemon/warnings/odd-returns.ts'
import type { PeerEvent, PeerStatus } from '../../src/observe/events.ts'
import type { Run } from '../../src/peer/run/run.ts'
import { seededRandom } from '../../src/util/random.ts'
import { EXAMPLE_MANIFEST } from '../support/manifest.ts'

/** A peer that begins at `from` and plays `pace` windows of episodes a tick, with `offset` on the mean return that the swarm's policy has. */
interface Player {
  readonly offset?: number
  readonly pace?: number
  readonly from?: number
}

/** Who is ever called odd in 200 ticks, while the policy's return rises from -2 to 1 in the first 60. */
function flagged(players: readonly Player[], seed: number): string[] {
  const random = seededRandom(seed)
  const noise = () => 0.1 * (random.uint32() / 2 ** 31 - 1)
  const policy = (tick: number) => Math.min(1, -2 + tick / 20)
  const found = new Set<string>()
  let history: ReturnHistory = new Map()
  for (let tick = 0; tick < 200; tick++) {
    const readings = players.flatMap(({ offset = 0, pace = 1, from = 0 }, i) => {
      // A newcomer's first episodes say little; a slow peer's are old.
      const returnMean = tick === from ? -50 : policy(Math.max(from, tick - 0.5 / pace)) + offset + noise()
      return tick < from ? [] : [[`peer ${i}`, { atMs: tick, steps: (tick - from) * pace * 100, returnMean }] as const]
    })
    history = withReadings(history, new Map(readings), 100)
    for (const { peer } of oddReturns(history)) found.add(peer)
  }
  return [...found].sort()
}

test('a peer with another environment is found, and no newcomer, slow peer or unlucky one', () => {
  for (let seed = 0; seed < 10; seed++) {
    assert.deepEqual(flagged([{}, {}, { pace: 0.1 }, { from: 30 }, { from: 120, pace: 0.3 }], seed), [])
    assert.deepEqual(flagged([{}, { pace: 0.05 }], seed), [])
    assert.deepEqual(flagged([{}, { pace: 0.2 }, { offset: -2.4, from: 20 }, {}], seed), ['peer 2'])
    assert.deepEqual(flagged([{}, { offset: 1 }], seed), ['peer 0', 'peer 1'])
  }
})

test('the warning comes once and names the peer, and not where peers do not average', () => {
  const warningsWith = (strategy: string) => {
    const warnings: PeerEvent[] = []
    const listeners: ((event: PeerEvent) => void)[] = []
    let tick = 0
    let calls = 0
    const row = (id: string, returnMean: number) => ({ id, state: 'alive', trusted: true, steps: 1_000 * tick, returnMean })
    const manifest = { ...EXAMPLE_MANIFEST, averaging: { ...EXAMPLE_MANIFEST.averaging, strategy } }
    watchReturns({ manifest, learner: { progress: () => ({ lengthMean: 10 }) } } as unknown as Run, {
      status: () => ({ ...row('', 0.92), peer: 'self', peers: [row('friend', 0.9), row('stranger', -1.5)] }) as unknown as PeerStatus,
      on: (listener) => {
        listeners.push(listener)
        return () => undefined
      },
      emit: (event) => warnings.push(event),
      clock: { now: () => calls++ },
    })
    for (; tick < 20; tick++) for (const listener of listeners) listener({ event: 'stats' } as PeerEvent)
    return warnings
  }
  assert.match(
    JSON.stringify(warningsWith('broadcast')),
    /^\[\{[^{]*"returns_differ".*Peer \S*stranger has a mean return of -1\.5[^{]*\}\]$/,
  )
  assert.deepEqual(warningsWith('none'), [])
})

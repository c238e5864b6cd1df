import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchSize } from '../../src/daemon/warnings/outgrown.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import type { RunManifest } from '../../src/wire/manifest.ts'

/** What is told while as many others as `story` says take part. */
function told(averaging: object, story: readonly number[], more: object = {}, set: string[] = []): readonly string[] {
  const messages: string[] = []
  let alive = 0
  const listeners = new Set<(event: PeerEvent) => void>()
  const environment = { id: 'CartPole-v1', version: '1', options: { length: 1 } }
  const manifest = { averaging, environment, algorithm: { id: 'a2c', hyperparameters: {} }, ...more } as unknown as RunManifest
  const on = (listener: (event: PeerEvent) => void) => {
    listeners.add(listener)
    return () => listeners.delete(listener)
  }
  const emit = (event: PeerEvent) => event.event === 'warning' && messages.push(`${event.code}: ${event.message}`)
  const settings = { ...resolveSettings({ command: 'start', addresses: [], flags: {}, file: null, randomSeed: 1 }), typed: { set } }
  watchSize({ manifest, alive: () => alive, dataDir: '/data/run', settings, on, emit })
  for (const next of story) {
    alive = next
    for (const listener of [...listeners]) listener({ event: 'peer', id: 'x', state: 'alive' })
  }
  return messages
}

test('a run that grows past what broadcast is for says so once, with the command that founds its successor', () => {
  const all = { strategy: 'broadcast', partner: 'all' }
  const command = 'grapevine start --env CartPole-v1 --algo a2c --set env.length=1 --expect 56 --init-from /data/run --data-dir /data/run-2'
  const way = `To continue from these weights in a run for more peers: ${command}`
  assert.deepEqual(told(all, [3, 26, 27, 40]), [
    `outgrown: This run has 28 peers. With the strategy broadcast, each peer processes the weights of all others, which leaves no time to learn above 27 peers. ${way}`,
  ])
  assert.deepEqual(told({ ...all, stretch: 8 }, [27]), [
    `outgrown: This run has 28 peers. With the strategy broadcast, averaging rounds now take 3.5 times as long as with 8 peers. ${way}`,
  ])
  assert.match(told(all, [27], { program: {} })[0]!, /have your training loop create a new run with --expect 56\.$/)
  assert.deepEqual(told({ strategy: 'pairwise', partner: 'groups' }, [400]), [])
  assert.deepEqual(told({ strategy: 'pairwise', partner: 'random' }, [199, 200, 300]), [
    `outgrown: This run has 201 peers. The run's rule for choosing partners suits at most 200 peers: a lost peer is now noticed only after 30 s. ${way.replace('56', '402')}`,
  ])
})

test('the successor gets what the founder of the run typed with --set', () => {
  const typed = ['env.length=0.4..0.9', 'learningRate=0.001', 'layers=64 tanh', 'normalise=true']
  const [message] = told({ strategy: 'broadcast', partner: 'all' }, [27], {}, typed)
  const sets = "--set env.length=0.4..0.9 --set learningRate=0.001 --set 'layers=64 tanh' --set normalise=true"
  assert.match(
    message!,
    new RegExp(`: grapevine start --env CartPole-v1 --algo a2c ${sets} --expect 56 --init-from /data/run --data-dir /data/run-2$`),
  )
})

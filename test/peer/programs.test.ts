/** Swarms of users' programs on virtual time: the peer's core, the learner that a program is, and the network in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import { joinRun } from '../../src/peer/joining/join.ts'
import { createProgramRun } from '../../src/peer/joining/program-run.ts'
import { Peer } from '../../src/peer/peer.ts'
import type { PeerPorts } from '../../src/peer/run/run.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { inlineWorkers } from '../../src/platform/inline/workers.ts'
import { ProgramLearner } from '../../src/platform/node/program/learner.ts'
import type { ProgramLine, Said } from '../../src/platform/node/program/link.ts'
import type { ProgramOffer } from '../../src/ports/program.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

const SIZE = 50

const OFFER: ProgramOffer = {
  spec: { task: 'toy', essential: 'ab'.repeat(32), parameters: [{ name: 'w', shape: [SIZE], type: 'float32' }], normalisers: [] },
  engine: 'a test',
  goesOn: false,
  folder: '/',
}

/** A program that is answered at once. */
class ToyProgram implements ProgramLine {
  readonly parameters: Float32Array
  readonly learner: ProgramLearner
  #listener: (line: string) => void = () => undefined
  readonly #handed = new Float32Array(SIZE)
  readonly memory = {
    read: () => this.parameters,
    hand: (values: Float32Array) => this.#handed.set(values),
    arrange: () => undefined,
    close: () => undefined,
  }

  constructor(seed: number) {
    const random = seededRandom('program', seed)
    this.parameters = Float32Array.from({ length: SIZE }, () => random.uniform() - 0.5)
    this.learner = new ProgramLearner(this, OFFER, null)
  }

  onLine(listener: (line: string) => void): void {
    this.#listener = listener
  }

  say(said: Said): void {
    if ('begin' in said && said.begin.taken) this.parameters.set(this.#handed)
    if ('answer' in said && said.answer.mixes > 0) for (let i = 0; i < SIZE; i++) this.parameters[i]! += this.#handed[i]!
  }

  update(step: (i: number) => number, iteration = false): void {
    for (let i = 0; i < SIZE; i++) this.parameters[i]! += step(i)
    this.#listener(JSON.stringify({ updates: 1, steps: 100, returns: [], normalisers: [], iteration }))
  }
}

async function start(swarm: VirtualSwarm, number: number, join: readonly string[], flags = {}, trust = false) {
  const { clock, hub } = swarm
  const program = new ToyProgram(number)
  const network = hub.join(examplePeerId(number))
  const workers = { ...inlineWorkers(clock, { updateMs: 10, sliceUpdates: 1 }), program: async () => program.learner }
  const log = { debug() {}, info() {}, warn() {}, error() {} }
  const ports: PeerPorts = { network, clock, random: seededRandom('peer', number), log, storage: new MemoryStorage(), workers }
  const given = { flags, file: null, randomSeed: 5, program: OFFER }
  const settings = resolveSettings(
    join.length === 0 ? { ...given, command: 'start', addresses: [] } : { ...given, command: 'join', addresses: ['127.0.0.1:1'] },
  )
  const events: PeerEvent[] = []
  const signal = new AbortController().signal
  const peer = await swarm.during(
    (async () => {
      await network.start(signal)
      const run =
        'program' in settings.run
          ? await createProgramRun(settings.run.program, ports)
          : (await joinRun(join, settings, ports, signal, () => undefined)).run
      const made = new Peer(run, ports, {
        ...{ incarnation: 1, minPeriodMs: settings.minPeriodMs, knownAddresses: join, waitForPeers: 0, trust },
        emit: (event) => void events.push(event),
      })
      await made.start()
      return made
    })(),
  )
  return { program, peer, network, events }
}

function apart(a: Float32Array, b: Float32Array): number {
  return Math.hypot(...a.map((value, i) => value - b[i]!)) / Math.hypot(...a)
}

for (const [rollout, seconds, strategy] of [
  ['long', 100, 'broadcast'],
  ['long', 100, 'pairwise'],
  ['short', 1, 'broadcast'],
] as const)
  test(`${strategy}: programs with ${rollout} rollouts begin each one near the others, and all that they learn counts`, async () => {
    const swarm = new VirtualSwarm()
    const one = await start(swarm, 1, [], { strategy })
    const two = await start(swarm, 2, one.network.addresses())
    assert.equal(apart(one.program.parameters, two.program.parameters), 0)
    await swarm.until(() => one.peer.alive === 1 && two.peer.alive === 1, 10_000, 'they hear each other')
    const first = one.program.parameters.slice()
    // Each learns one half, at moments of its own.
    const updates = 5
    for (let i = 0; i < updates; i++) {
      await swarm.clock.run(500 * seconds)
      one.program.update((at) => (at < SIZE / 2 ? 0.01 : 0))
      await swarm.clock.run(500 * seconds)
      two.program.update((at) => (at < SIZE / 2 ? 0 : 0.01))
    }
    // One update is a fortieth of their size; five of each, never mixed, would leave them a sixth apart.
    assert.ok(apart(one.program.parameters, two.program.parameters) < 2 / 40)
    for (let i = 0; i < 8; i++) {
      await swarm.clock.run(2_000)
      one.program.update(() => 0)
      two.program.update(() => 0)
    }
    assert.ok(apart(one.program.parameters, two.program.parameters) < 0.01)
    const learned = one.program.parameters.map((value, i) => value - first[i]!)
    for (const half of [learned.slice(0, SIZE / 2), learned.slice(SIZE / 2)]) {
      const mean = half.reduce((sum, value) => sum + value, 0) / half.length
      assert.ok(Math.abs(mean / (updates * 0.005) - 1) < 0.2, `${rollout}: ${mean}`)
    }
    assert.deepEqual(
      one.events.filter(({ event }) => event === 'warning' || event === 'refused'),
      [],
    )
    await swarm.during(Promise.all([one.peer.stop(), two.peer.stop()]))
  })

test('programs with the default averaging have the marker, average, and say why', async () => {
  const swarm = new VirtualSwarm()
  const one = await start(swarm, 1, [])
  const two = await start(swarm, 2, one.network.addresses())
  for (let i = 0; i < 5; i++) {
    await swarm.clock.run(2_000)
    one.program.update(() => 0.01)
    two.program.update(() => -0.01)
  }
  for (const { peer } of [one, two]) {
    const { way, reason } = peer.cooperation()
    assert.deepEqual([way, reason, peer.run.manifest.averaging.switches], ['averaging', 'training_loop', true])
  }
  assert.ok(one.events.some((event) => event.event === 'mix' && event.strategy === 'broadcast'))
  await swarm.during(Promise.all([one.peer.stop(), two.peer.stop()]))
})

for (const [who, first, trust, flags, rule] of [
  ['the creator', 0, false, {}, 'changes'],
  ['a trusted joiner', 1, true, {}, 'changes'],
  ['a trusted joiner of a large run', 1, true, { expect: '100' }, 'changes'],
  ['a guest', 1, false, {}, 'snapshots'],
] as const)
  test(`if only ${who} is seen to learn from whole rollouts, both loops average ${rule}`, async () => {
    const swarm = new VirtualSwarm()
    const one = await start(swarm, 1, [], flags, trust)
    const both = [one, await start(swarm, 2, one.network.addresses(), {}, trust)]
    const learn = async (updates: number, iterates: boolean) => {
      for (let i = 0; i < updates; i++) {
        await swarm.clock.run(2_000)
        for (const [number, { program }] of both.entries())
          program.update((at) => (at % 2 === number ? 0.002 : 0), iterates && number === first)
      }
      return both.map(({ peer }) => peer.averaging.kind)
    }
    assert.deepEqual(await learn(3, false), ['snapshots', 'snapshots'])
    assert.deepEqual(await learn(30, true), [rule, rule])
    // Thirty updates of each, never mixed, would leave them a fifth apart.
    assert.ok(apart(one.program.parameters, both[1]!.program.parameters) < 0.03)
    assert.deepEqual(
      both.flatMap(({ events }) => events.filter(({ event }) => event === 'warning' || event === 'refused')),
      [],
    )
    await swarm.during(Promise.all(both.map(({ peer }) => peer.stop())))
  })

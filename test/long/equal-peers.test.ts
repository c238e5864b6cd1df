/** Equal peers end equal: in both modes of the simulator, with both rules of averaging, and in a group. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meanOf, squaredDistance } from '../../src/average/distance.ts'
import { isCriticOutput } from '../../src/envs/wrappers/values/units.ts'
import { isOfCritic } from '../../src/peer/gossip/statistics.ts'
import { GradientAveraging } from '../../src/peer/gradients/gradients.ts'
import { replicaOf } from '../../src/sim/compare/cell.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { seededRandom } from '../../src/util/random.ts'

const RUN = { env: 'Pendulum-v1', algo: 'ppo', preset: 'modern', 'update-time': '1s', set: ['layers=16', 'epochs=2'] }
const STEPS = 1_500
const PAUSE_SECONDS = 30

const WAYS = {
  changes: { cooperation: 'gossip' },
  snapshots: { cooperation: 'gossip', strategy: 'broadcast', period: 1 },
  group: { outer: 'rounds' },
}

/** Each peer keeps its critic's last layer in units of its own, so that layer is left out. */
function weightsOf(node: SimulatedNode) {
  const { parameters } = replicaOf(node)
  for (const { offset, length } of node.core!.description.slices.filter(isCriticOutput)) parameters.fill(0, offset, offset + length)
  return parameters
}

function stateOf(node: SimulatedNode) {
  const { peer, core, run } = node
  const { normalisers } = replicaOf(node)
  return {
    way: peer!.way(GradientAveraging)?.otherMembers().length ? 'group' : run!.manifest.averaging.rule,
    observations: normalisers.findLast((_, i) => !isOfCritic(core!.description, i))!,
    ownSteps: core!.steps,
    learnedSteps: peer!.learned().steps,
  }
}

/**
 * The peers after STEPS each. A free peer is then in the middle of a round, with an update that the others have yet to get. So its weights
 * are read after all learners have been paused for a while.
 */
async function ended(flags: { mode: string; nodes: number; seed: number }) {
  const over = new AbortController()
  let nodes!: readonly SimulatedNode[]
  let start!: Float32Array
  let peers: ReturnType<typeof stateOf>[] | undefined
  let weights!: Float32Array[]
  let pausedAt = 0
  await runSimulation(resolveSimulation({ ...RUN, ...flags, rounds: 1_000 }), {
    signal: over.signal,
    onSwarm(all) {
      nodes = all
      start = weightsOf(all[0]!)
    },
    onRound(_, curves) {
      const seconds = curves.virtualSeconds.at(-1)!
      if (peers === undefined && curves.steps.at(-1)! >= flags.nodes * STEPS) {
        peers = nodes.map(stateOf)
        pausedAt = seconds
        for (const { learner } of nodes) void learner!.hold()
      }
      if (peers === undefined || (flags.mode === 'free' && seconds < pausedAt + PAUSE_SECONDS)) return
      weights = nodes.map(weightsOf)
      over.abort()
    },
  })
  return { start, peers: peers!, weights }
}

/** The range of `values`, as a share of the largest. */
const spread = (values: number[]) => 1 - Math.min(...values) / Math.max(...values)

for (const mode of ['lockstep', 'free'])
  for (const [way, flags] of Object.entries(WAYS))
    test(`${mode}, ${way}: 2 to 9 peers end with the same weights, normalisers and learned steps`, async () => {
      const random = seededRandom('equal peers', mode, way)
      // In lock step, the last messages' pieces leave a part of one round's changes between the replicas. Free peers lack each other's latest samples.
      const most = mode === 'free' ? { weights: 0.02, counts: 0.1 } : { weights: 0.15, counts: 0 }
      for (let nodes = 2; nodes <= 9; nodes++) {
        const seed = random.below(1_000)
        const { start, peers, weights } = await ended({ ...flags, mode, nodes, seed })
        const of = `of ${nodes} peers with seed ${seed}`
        const centre = Float32Array.from(meanOf(weights))
        const { mean, m2, count } = peers[0]!.observations
        const deviations = m2.map((squares) => Math.sqrt(squares / count))
        for (const [i, { observations, ownSteps, ...peer }] of peers.entries()) {
          assert.equal(peer.way, way, `peer ${i} ${of}`)
          const apart = Math.sqrt(squaredDistance(weights[i]!, centre) / squaredDistance(start, centre))
          assert.ok(apart <= most.weights, `peer ${i} ${of} is ${apart} of the way travelled from the others`)
          assert.ok(observations.count > 0.7 * nodes * ownSteps, `peer ${i} ${of} has ${observations.count} samples`)
          for (const [k, deviation] of deviations.entries()) {
            assert.ok(Math.abs(observations.mean[k]! - mean[k]!) < 0.1 * deviation, `mean ${k} of peer ${i} ${of}`)
            assert.ok(
              Math.abs(Math.sqrt(observations.m2[k]! / observations.count) / deviation - 1) < 0.1,
              `deviation ${k} of peer ${i} ${of}`,
            )
          }
        }
        const [samples, learned] = [peers.map(({ observations }) => observations.count), peers.map(({ learnedSteps }) => learnedSteps)]
        assert.ok(spread(samples) <= most.counts, `the samples ${of}: ${samples}`)
        assert.ok(spread(learned) <= most.counts, `the learned steps ${of}: ${learned}`)
      }
    })

test('statistics reach a peer whose round always ends between their arrival and their hand-over', async () => {
  const settings = resolveSimulation({ ...RUN, ...WAYS.changes, nodes: 2 }, [], { steps: STEPS })
  let counts!: number[]
  await runSimulation(settings, {
    // The second peer's learner is slow to give its snapshot, as a real one's thread may be. The first peer's message arrives meanwhile.
    onSwarm([, second]) {
      const { snapshot } = second!.learner!
      Object.assign(second!.learner!, { snapshot: () => second!.clock.sleep(1).then(snapshot) })
    },
    onEnd(nodes) {
      counts = nodes.map((node) => stateOf(node).observations.count / node.core!.steps)
    },
  })
  for (const times of counts) assert.ok(times > 1.7, `a peer has ${times} times its own samples`)
})

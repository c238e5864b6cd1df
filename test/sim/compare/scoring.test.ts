/** How the ordinary runs of a comparison are scored, and which winners follow from those scores. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Player, planScore, scored } from '../../../src/cli/compare/scoring.ts'
import { createEngine } from '../../../src/engines/create.ts'
import { layout } from '../../../src/engines/layout/layout.ts'
import { loadOwnModule } from '../../../src/envs/loading/own-module.ts'
import { makeEnv } from '../../../src/envs/registry.ts'
import { actorCriticNetwork } from '../../../src/learn/networks/networks.ts'
import { policyFacts } from '../../../src/policies/policy-facts.ts'
import { runCellsOf } from '../../../src/sim/compare/ordinary.ts'
import { type Entry, freshPlayers, rankingsOf } from '../../../src/sim/compare/rankings.ts'
import { scratchFolder } from '../../support/scratch.ts'

/**
 * An episode has one step, whose draws follow from the seed. It pays a `luck` that all settings share, less the `fee`, and loses 100 with the
 * probability `risk`. It breaks with the probability `fault`. With `needs`, it pays 10 more for that action.
 */
const BET = `const hashed = (x) => {
  for (const factor of [0x7feb352d, 0x846ca68b, 0x2c1b3c6d]) x = Math.imul(x ^ (x >>> 15), factor)
  return (x ^ (x >>> 16)) >>> 0
}
export function make({ fee = 0, risk = 0, luck = 0, fault = 0, needs } = {}) {
  let state = 1
  const draw = () => (state = hashed(state + 1)) / 2 ** 32
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 }, actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed }) {
      state = seed ?? state
      return { observation: [draw()] }
    },
    step(action) {
      if (draw() < fault) throw new Error('diverged')
      const reward = luck * draw() - fee - (draw() < risk ? 100 : 0) + (action === needs ? 10 : 0)
      return { observation: [0], reward, terminated: true, truncated: false }
    },
  }
}`

/** All cells look alike, and the second one swaps left and right, so no constant action arrives. The last two actions only cost. */
const CORRIDOR = `export const maxEpisodeSteps = 50
export function make() {
  let cell = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 }, actionSpace: { kind: 'discrete', n: 4 },
    reset() {
      cell = 0
      return { observation: [1] }
    },
    step(action) {
      if (action < 2) cell = Math.max(0, cell + ((action === 1) !== (cell === 1) ? 1 : -1))
      return { observation: [1], reward: action < 2 ? -1 : -5, terminated: cell === 3, truncated: false }
    },
  }
}`

const engine = await createEngine('wasm', { deterministic: true })
const folder = scratchFolder()
const STOPPED = { now: () => 0 }

async function registered(name: string, source: string): Promise<string> {
  writeFileSync(join(folder, `${name}.mjs`), source)
  return (await loadOwnModule(join(folder, `${name}.mjs`))).id
}
const [bet, corridor] = [await registered('bet', BET), await registered('corridor', CORRIDOR)]

/** A policy that ignores its observation, and has these `logits`. */
function playerIn(id: string, options: Record<string, number>, logits: readonly number[] = []): Player {
  const { observationSpace, actionSpace } = makeEnv(id)
  const network = actorCriticNetwork({ torso: [], head: [] }, observationSpace, actionSpace)
  const untrained = { wrappers: [], normalisers: [], algorithm: 'ppo', run: '', version: 0, steps: 0, returnMean: null }
  const facts = policyFacts({ ...untrained, environment: { id, options }, network })
  const parameters = new Float32Array(layout(facts.network).parameterCount)
  // The biases follow one weight for each action.
  parameters.set(logits, logits.length)
  return { policy: { facts, parameters }, engine, seed: 1, length: 1 }
}

/** The winners of so many comparisons between the `settings` of the bet, each with three seeds of its own. */
async function winnersOf(settings: Record<string, Record<string, number>>, comparisons: number): Promise<(string | null)[]> {
  const players = new Map(Object.entries(settings).map(([name, options]) => [name, playerIn(bet, options)]))
  const plan = await planScore([...players.values()][0]!, 30_000, STOPPED)
  const scoreOf = ({ cell }: Pick<Entry, 'cell'>, use: 'score' | 'fresh') =>
    scored({ ...players.get(cell.flags.algo!)!, seed: cell.seed }, use, plan).score
  return Array.from({ length: comparisons }, (_, i) => {
    const entries = runCellsOf({ algo: Object.keys(settings).join(), seed: 1 + 3 * i }, bet).map((cell): Entry => {
      const trained = { host: '', steps: 0, curve: [], curveOf: 'training', length: 1, warnings: [] } as const
      const result = { ...trained, cell, score: scoreOf({ cell }, 'score') }
      return { cell, algorithm: cell.flags.algo!, dataDir: '', policyFile: '', exportCommand: '', result }
    })
    for (const entry of freshPlayers(entries).flat()) entry.result = { ...entry.result!, fresh: scoreOf(entry, 'fresh') }
    return rankingsOf(entries)[0]!.winner
  })
}

for (const risk of [0.03, 0.012]) {
  test(`of 100 comparisons with a loss in ${100 * risk} % of the episodes, at most 8 name the worse setting`, async (context) => {
    const wrong = (await winnersOf({ insured: { fee: 1 }, risky: { risk } }, 100)).filter((winner) => winner === 'risky').length
    context.diagnostic(`${wrong} of 100 name the worse setting`)
    assert.ok(wrong <= 8, `${wrong} of 100`)
  })
}

test('a real difference gets its winner: without any spread, beneath shared luck, and despite rare losses', async () => {
  assert.deepEqual(await winnersOf({ dear: { fee: 2 }, cheap: { fee: 1 } }, 1), ['cheap'])
  assert.deepEqual(new Set(await winnersOf({ dear: { fee: 2, luck: 1_000 }, cheap: { fee: 1, luck: 1_000 } }, 10)), new Set(['cheap']))
  assert.deepEqual(new Set(await winnersOf({ dear: { fee: 20 }, risky: { risk: 0.01 } }, 10)), new Set(['risky']))
})

test('a policy is scored with sampled actions where only those beat the baselines', async () => {
  const player = playerIn(corridor, {}, [0, 0.3, -9, -9])
  const plan = await planScore(player, 30_000, STOPPED)
  const { score } = scored(player, 'score', plan)
  assert.deepEqual([score.sampled, score.episodes], [true, 100])
  // The best such policy returns -11.7.
  assert.ok(score.mean > -15, String(score.mean))
})

test('a policy whose sampled actions beat its greedy ones, but not a constant action, stays greedy', async () => {
  const player = playerIn(bet, { needs: 1 }, [0.1, 0])
  const { score } = scored(player, 'score', await planScore(player, 30_000, STOPPED))
  assert.deepEqual([score.sampled, score.mean], [false, 0])
})

test('a slow environment plays the episodes that fit into the time', async () => {
  let nowMs = 0
  const { episodes } = await planScore(playerIn(bet, {}), 30_000, { now: () => (nowMs += 10_000) })
  // Twenty copies play their episodes in 10 s.
  assert.equal(episodes, 60)
})

test('a policy whose episodes break gets no score, unless they are accepted', async () => {
  const player = playerIn(bet, { fault: 0.1, fee: 5 })
  const plan = await planScore(player, 30_000, STOPPED)
  assert.throws(() => scored(player, 'score', plan), { code: 'broken_episodes' })
  // A broken episode has earned 0, and every other one -5.
  assert.equal(scored({ ...player, acceptsBroken: true }, 'score', plan).score.mean, -5)
})

test('a few long episodes are played to their end, and a task that never ends keeps its limit', async () => {
  const kiln = await registered(
    'kiln',
    `export function make({ share = 0.1, wait = 4500 } = {}) {
      let left = 0
      return {
        observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 }, actionSpace: { kind: 'discrete', n: 2 },
        reset({ seed }) {
          left = seed % 100 < 100 * share ? wait : 1
          return { observation: [0] }
        },
        step: () => ({ observation: [0], reward: --left === 0 ? 10 : 0, terminated: left === 0, truncated: false }),
      }
    }`,
  )
  const scoreOf = (options: Record<string, number>) => scored(playerIn(kiln, options), 'score', { episodes: 20, needsSampling: false })
  const { score, warnings } = scoreOf({})
  assert.deepEqual([score.mean, warnings], [10, []])
  assert.ok(score.steps > 4_500, 'there was a long episode')
  assert.equal(scoreOf({ share: 1, wait: 1e9 }).score.steps, 20_000)
})

/** Returns in games: against a fixed opponent in both seats, by hand; the Elo rating; and snapshots as opponents in training. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { registerModule } from '../../src/envs/loading/register.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { Rollout } from '../../src/learn/collect/rollout.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import type { Evaluation } from '../../src/learn/evaluate/evaluation.ts'
import { playedVector } from '../../src/learn/evaluate/match.ts'
import { ratingFrom, scoreOf } from '../../src/learn/games/elo.ts'
import { MAX_SNAPSHOTS, RATING_GAMES, REMATCH_GAMES } from '../../src/learn/games/limits.ts'
import { Pool } from '../../src/learn/games/pool.ts'
import { Rival } from '../../src/learn/games/rival.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import { saveFields } from '../../src/learn/state.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { Player } from '../../src/policies/player.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { PeerId } from '../../src/ports/network.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { parametersOf, toySettings, update } from './toy.ts'

/** Player 0 moves, then player 1 twice. A move takes as much from the other player as its action says; action 3 is never allowed. */
const MOVERS = [0, 1, 1]
const seen: number[] = []

function make() {
  let at = 0
  const view = () => ({ observation: [10 * at], info: { player: MOVERS[at], actionMask: [1, 1, 1, 0] } })
  return {
    players: 2,
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 30 },
    actionSpace: { kind: 'discrete', n: 4 },
    reset() {
      at = 0
      return view()
    },
    saveState: () => Uint8Array.of(at),
    restoreState([saved]: Uint8Array) {
      at = saved!
    },
    step: (action: number) => ({ reward: action, terminated: ++at === MOVERS.length, truncated: false, ...view() }),
  }
}

const opponents = {
  modest: ([position]: Float32Array) => Math.sign(seen.push(position!)),
  cheat: () => 3,
  broken: () => assert.fail('no move'),
}
const id = registerModule('take.ts', { make, opponents, players: 2, threshold: 1.2 }, '1')

const head = (name: string, size: number) => ({ name, layers: [], size, gain: 0.01 })
const network: NetworkSpec = { input: [1], torso: [], heads: [head('logits', 4), head('value', 1)], vectors: [] }
const engine = createWasmEngine({ deterministic: true })

/** Parameters that always choose `action`: four weights, four biases, and the critic's two. */
const always = (action: number) => Float32Array.from({ length: 10 }, (_, i) => (i === 4 + action ? 100 : 0))

function played(opponent: string | undefined, rows: number) {
  const wrappers = [{ id: 'normaliseObservations', options: {} }]
  return playedVector({ environment: { id, options: {}, opponent }, wrappers, network }, makeVectorEnv(id, rows))
}

function evaluate(opponent: string | undefined, episodes: number, more = {}): Evaluation {
  const options = { episodes, deterministic: true, seed: 1, ...more }
  return new Evaluator(played(opponent, 3), network, engine).evaluate({ parameters: always(2), normalisers: [] }, options)
}

test("returns are the policy's, in alternating seats, against an opponent that sees raw observations", () => {
  seen.length = 0
  // As player 0: 2 - 1 - 1. As player 1: -1 + 2 + 2.
  const { returns, mean, games } = evaluate('modest', 8)
  assert.deepEqual([[...returns], mean], [[0, 3, 0, 3, 0, 3, 0, 3], 1.5])
  assert.deepEqual(games, {
    ...{ opponent: 'modest', wins: 4, draws: 4, losses: 0, distinctGames: 2 },
    seats: [
      { wins: 0, draws: 4, losses: 0, mean: 0 },
      { wins: 4, draws: 0, losses: 0, mean: 3 },
    ],
  })
  assert.deepEqual(seen.toSorted(), [0, 0, 0, 0, 10, 10, 10, 10, 20, 20, 20, 20], 'it is asked in the games that count, and no others')
  assert.deepEqual([...evaluate('modest', 2, { snapshot: always(0) }).returns], [2, 4])
})

test('the default opponent draws among the allowed moves, by the seed', () => {
  const { returns, games } = evaluate(undefined, 300)
  assert.deepEqual([games!.opponent, games!.distinctGames], ['random', 9 + 3])
  assert.deepEqual([Math.min(...returns), Math.max(...returns)], [-2, 4])
  assert.deepEqual(evaluate(undefined, 300).returns, returns)
  assert.notDeepEqual(evaluate(undefined, 300, { seed: 100 }).returns, returns)
})

test('an opponent that is unknown, cheats or throws is named', () => {
  for (const [name, message] of [
    ['constructor', /has no opponent "constructor"; it has random, modest, cheat, broken\.$/],
    ['cheat', /^The opponent cheat chose 3, which is not an action that is allowed/],
    ['broken', /^The opponent broken threw "no move"/],
  ] as const)
    assert.throws(() => evaluate(name, 2), { code: 'opponent', message })
  assert.throws(() => registerModule('bad.ts', { make, opponents: { one: 1 } }, '1'), { code: 'environment_module', message: /opponents/ })
})

test('a watcher sees who moves, and the return of the policy', () => {
  const player = new Player(played('modest', 1), network, engine, seededRandom(1))
  player.load({ parameters: always(2), normalisers: [] }, 1)
  const frames = Array.from({ length: 6 }, () => player.step())
  assert.deepEqual(
    frames.map(({ game, action, episodeReturn }) => `${game!.seat} ${game!.opponentMoves} ${action} ${episodeReturn}`),
    ['0 false 2 0', '0 true 1 2', '0 true 1 1', '1 true 1 0', '1 false 2 -1', '1 false 2 1'],
  )
})

test('a run names its opponent in the manifest, and never a path', () => {
  const planOf = (env: string, set: object) => {
    const { run } = resolveSettings({ command: 'start', addresses: [], flags: { env, set }, file: null, randomSeed: 1 })
    assert.ok('newRun' in run)
    return planRun(run.newRun, seededRandom(1), 'self' as PeerId).environment
  }
  assert.equal(planOf(id, { opponent: 'modest' }).opponent, 'modest')
  assert.deepEqual(planOf(id, { opponent: 'random' }), planOf(id, {}))
  assert.throws(() => planOf(id, { opponent: './old.safetensors' }), { code: 'opponent', message: /no opponent "\.\/old.*grapevine eval/ })
  assert.throws(() => planOf('CartPole-v1', { opponent: 'random' }), { code: 'opponent', message: /not a two-player game/ })
})

test('scores and ratings have their textbook values', () => {
  assert.equal(scoreOf(Float64Array.of(1, 1, 0, -1)), 2.5 / 4)
  assert.equal(scoreOf(Float64Array.of(1, 1, -2)), 0.5, 'two small pots for a large one')
  assert.equal(scoreOf(Float64Array.of(0, 0)), 0.5)
  const near = (actual: number, expected: number) => assert.ok(Math.abs(actual - expected) < 0.01, `${actual} for ${expected}`)
  near(ratingFrom([{ rating: 100, score: 10 / 11 }], 1e9), 500)
  near(ratingFrom([{ rating: 0, score: 1 }], 49.5), 800)
  const between = [
    { rating: 0, score: 0.7 },
    { rating: 200, score: 0.3 },
  ]
  near(ratingFrom(between, 40), 100)
})

test('the pool keeps 16 snapshots across the run, and one that wins its rematch becomes the rival', () => {
  const pool = new Pool(Float32Array.of(0))
  const matches: number[] = []
  let steps = 0
  /** Rates a snapshot whose only parameter is its strength: the stronger wins three games of four. */
  const rate = (strength: number, isLuck = false) => {
    steps += 1e6
    const play = ([own]: Float32Array, [other]: Float32Array, games: number): Evaluation => {
      const sign = isLuck && games === REMATCH_GAMES ? 0 : Math.sign(own! - other!)
      const returns = Float64Array.from({ length: games }, (_, game) => (game % 4 === 0 ? -sign : sign))
      matches.push(games)
      return {
        returns,
        lengths: new Int32Array(games).fill(1),
        mean: sign / 2,
        deviation: 0.87,
        outcomes: [],
        inOrder: false,
        areDependent: false,
        episodes: [],
        warnings: [],
      }
    }
    matches.length = 0
    for (let i = 0; i < 20; i++) pool.advance(steps, () => Float32Array.of(strength), play)
  }
  rate(1)
  // 30.5 of 41 games.
  assert.equal(pool.rating.toFixed(1), (400 * Math.log10(30.5 / 10.5)).toFixed(1))
  for (let strength = 2; strength <= 40; strength++) rate(strength)
  assert.deepEqual([matches, pool.rival], [Array(MAX_SNAPSHOTS).fill(RATING_GAMES), null])
  const kept = Object.entries(saveFields((fields) => pool.state(fields))).flatMap(([name, [value]]) => (/param/.test(name) ? value! : []))
  assert.deepEqual([kept.length, kept[0], kept.at(-1)], [MAX_SNAPSHOTS, 0, 40])
  assert.ok(
    kept.every((strength, i) => i === 0 || strength - kept[i - 1]! <= 4),
    String(kept),
  )
  const best = pool.rating
  rate(39.5)
  assert.deepEqual([matches.at(-1), pool.rival], [REMATCH_GAMES, Float32Array.of(40)])
  rate(0.5, true)
  assert.equal(pool.rival, null)
  assert.ok(pool.rating < best - 200)
})

test("a rival is one player in a fifth of the environments, and its moves are flagged as not the policy's", () => {
  const rival = new Rival()
  const built = engine.build(network, 10)
  const parameters = built.allocate()
  built.write(parameters, always(2))
  const environment = { ...wrapVector(makeVectorEnv(id, 10), []), rival }
  const policy = createPolicyHead(built, environment.actionSpace)
  const rest = { episodes: new Episodes(10, null), random: seededRandom(1), length: 3, gamma: 1, seed: 0 }
  const rollout = new Rollout({ environment, network: built, policy, ...rest })
  const where = (values: ArrayLike<number>) => Array.from(values).flatMap((value, i) => (value === 1 ? i : []))
  rival.parameters = always(1)
  rollout.collect(parameters)
  // Player 0 in environment 0, player 1 in environment 5.
  assert.deepEqual([where(rollout.actions), where(rollout.absent!), rival.shareOf(10)], [[0, 15, 25], [0, 15, 25], 0.2])
  rival.parameters = null
  rollout.collect(parameters)
  assert.deepEqual([where(rollout.actions), where(rollout.absent!), rival.shareOf(10)], [[], [], 0])
})

test("a learner's return is against the fixed opponent, and it resumes bit for bit with its pool and its rival", async () => {
  const hyperparameters = { environments: 10, rolloutLength: 30, batchSize: 100, epochs: 1, learningRate: 0.1 }
  const base = toySettings(id, {}, { algorithm: { id: 'ppo', hyperparameters, horizonSteps: 1e6 }, network, threshold: 1.2 })
  const settings = { ...base, environment: { id, options: {}, opponent: 'modest' } }
  const learner = await createLearner(settings)
  update(learner, 40)
  const { returnMean, lengthMean, solved, statistics } = learner.progress(false, null)
  // Self-play's moves would add up to 6.
  assert.ok(returnMean! > 1.4 && returnMean! <= 1.5, `mean return ${returnMean}`)
  assert.deepEqual([solved !== null, lengthMean], [true, 3])
  assert.ok(statistics['game/elo']! > 100, `Elo ${statistics['game/elo']}`)
  assert.equal(statistics['game/snapshot_share'], 0)

  const state = learner.saveState({ replay: false })
  const withRival = { ...state, 'game/pool/counters': state['game/pool/counters']!.map((value, i) => (i === 3 ? 0 : value)) }
  const resume = async (from: typeof state, first: number) => {
    const [before, after] = [await createLearner(settings), await createLearner(settings)]
    before.restoreState(from)
    assert.equal(before.progress(false, null).statistics['game/snapshot_share'], from === state ? 0 : 0.2)
    update(before, first)
    after.restoreState(before.saveState({ replay: false }))
    update(after, 30 - first)
    return [parametersOf(after), after.saveState({ replay: false })['game/pool/counters'], after.progress(false, null).returnMean]
  }
  const whole = await resume(withRival, 0)
  assert.deepEqual(await resume(withRival, 7), whole)
  assert.notDeepEqual(await resume(state, 0), whole)
})

/** Comparisons on the same episodes: their rounds, the baselines, the best policy, and how often a verdict is wrong. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clearWin, judge, scoreOf, tryConstants } from '../../src/peer/evaluating/baselines.ts'
import { BestPolicy } from '../../src/peer/evaluating/best.ts'
import { Contest } from '../../src/peer/evaluating/contest.ts'
import type { Player, Policy } from '../../src/peer/evaluating/referee.ts'
import type { Baseline, Outcome } from '../../src/ports/evaluator.ts'
import { seededRandom } from '../../src/util/random.ts'

const always = () => true
const never = () => false
const task = () => ({ gamma: 0.99, isEndless: false })
const NO_START = { loadStart: async () => null, dropStart: async () => undefined }
const FACTS = { samples: true, choices: [2], continuous: 0, isMasked: false }

/** An episode takes a millisecond. */
function contestOf<Player = string | Baseline>(returnOf: (player: Player, episode: number) => number | Outcome, first = 10) {
  let ms = 0
  const play = async (player: Player, round: number, length: number) => {
    ms += length
    const returns = Array.from({ length }, (_, i) => returnOf(player, (round > 0 ? length : 0) + i))
    return returns.map((value) => (typeof value === 'number' ? { value, isCut: false } : value))
  }
  return new Contest(play, first, { now: () => ms })
}

async function verdictOf(contest: Contest<string | Baseline>, facts = FACTS, cheapMs = 1_000, mayGoOn = always) {
  return judge(contest, { greedy: 'greedy', sampled: 'sampled' }, await tryConstants(contest, facts, cheapMs), mayGoOn)
}

test('the luck of an episode cancels, a lost comparison ends at once, and nobody plays a round twice', async () => {
  const contest = contestOf((player, episode) => 500 * Math.sin(episode) + Number(player === 'better'))
  const results = [await contest.wins('worse', 'better', always), await contest.wins('better', 'worse', never)]
  assert.deepEqual([...results, await contest.wins('other', 'other', always)], [false, true, false])
  assert.deepEqual(
    ['worse', 'better', 'other'].map((player) => contest.outcomesOf(player).length),
    [10, 10, 0],
  )
})

test('neither one absurd return nor small gains before a rare, large loss make a win', async () => {
  const absurd = contestOf((player, episode) => (player === 'own' && episode === 3 ? 1e9 : 0))
  const risky = contestOf((player, episode) => (player === 'own' ? (episode % 50 === 49 ? -49 : 1) : 0))
  assert.deepEqual([await absurd.wins('own', 'rival', always), await risky.wins('own', 'rival', always)], [false, false])
})

test('a cut episode decides only what its rest could not undo', async () => {
  const between = async (soFar: number, whole: number) => {
    const contest = contestOf((player) => (player === 'cut' ? { value: soFar, isCut: true } : whole))
    return (await contest.wins('cut', 'whole', always)) ? 'cut' : (await contest.wins('whole', 'cut', always)) ? 'whole' : 'open'
  }
  const results = [await between(0, 300), await between(0, -5), await between(1_000, 300), await between(-1_000, -5)]
  assert.deepEqual(results, ['open', 'open', 'cut', 'whole'])
  const { learned, greedy } = await verdictOf(contestOf((player) => (player === 'greedy' ? { value: 0, isCut: true } : 2)))
  assert.deepEqual([learned, greedy.count], [null, 0])
})

test('episodes that never end count with their return so far, as a bound', () => {
  const outcomes = (soFar: number) => [...Array(7).fill({ value: soFar, isCut: true }), ...Array(3).fill({ value: 10, isCut: false })]
  const scores = [1_000, -1_000, 0].map((soFar) => scoreOf(outcomes(soFar)))
  assert.deepEqual(
    scores.map(({ mean, count, cut, bound }) => [mean, count, cut, bound]),
    [
      [703, 10, 7, 'lower'],
      [-697, 10, 7, 'upper'],
      [3, 10, 7, undefined],
    ],
  )
})

test('every constant action is tried where that is cheap, and the verdict says if not', async () => {
  const gears = () => contestOf((player) => (player === 'greedy' ? 19 : Math.floor(9 * Number(player)) === 2 ? 20 : 0))
  const judged = async (facts: object, cheapMs: number) => {
    const { learned, baselines } = await verdictOf(gears(), { ...FACTS, ...facts }, cheapMs)
    return [learned, baselines!.constant.mean, baselines!.constants, baselines!.hasAllConstants]
  }
  assert.deepEqual(await judged({ choices: [9] }, 60), [false, 20, 9, true])
  assert.deepEqual(await judged({ choices: [9] }, 59), [true, 0, 3, false])
  assert.deepEqual(await judged({ choices: [], continuous: 1 }, 60), [false, 20, 9, false])
  assert.deepEqual(await judged({ choices: [2, 3] }, 60), [true, 0, 6, true])
  assert.deepEqual(await judged({ choices: [], continuous: 30 }, 1e9), [true, 0, 3, false])
})

test('two episodes of each baseline show a wide gap, and hardly ever one that is not there', async () => {
  const learned = async (own: number[], baseline: () => number) => {
    const contest = contestOf((player) => (player === 'random' ? -1_000 : baseline()), 2)
    return (await clearWin(scoreOf(own.map((value) => ({ value, isCut: false }))), contest, { ...FACTS, choices: [1] }, 0))?.learned
  }
  assert.equal(await learned([1_580, 1_620, 1_650, 1_690], () => 994), true)
  assert.equal(await learned([1_080, 1_120, 1_150, 1_190], () => 994), undefined)
  assert.equal(await learned([1, 1, 1, 1], () => 0), undefined)
  const random = seededRandom(1)
  const draw = () => random.uniform()
  let wrong = 0
  for (let run = 0; run < 2_000; run++) if (await learned(Array.from({ length: 4 }, draw), draw)) wrong++
  assert.ok(wrong <= 10, `${wrong} of 2,000`)
})

test('without time to spare, sampled actions are played only if they could change the verdict', async () => {
  for (const [winner, episodes] of Object.entries({ greedy: 0, sampled: 10 })) {
    const contest = contestOf((player) => Number(player === winner))
    const { learned } = await verdictOf(contest, FACTS, 0, never)
    assert.deepEqual([learned, contest.outcomesOf('sampled').length], [true, episodes])
  }
})

test('a policy that is good only with sampled actions has learned, and one that leads on few episodes is not judged', async () => {
  const pump = await verdictOf(contestOf((player) => (player === 'sampled' ? 20 : player === 'random' ? 5 : 0.5)))
  assert.deepEqual([pump.learned, pump.needsSampling, pump.sampled!.mean, pump.greedy.mean], [true, true, 20, 0.5])
  const doors = () => contestOf((player, episode) => (player === 'greedy' ? 1 : episode % 2), 4)
  assert.deepEqual([(await verdictOf(doors(), FACTS, 0, never)).learned, (await verdictOf(doors())).learned], [null, true])
})

/** The version of the best policy after each evaluation. Each gives the return of every version; the last one ends the run. */
async function bestAfter(evaluations: readonly ((version: number, episode: number) => number)[], stored: number | null = null) {
  const policyOf = (version: number) => ({ steps: version, replica: { version, parameters: Float32Array.of(version) } }) as Policy
  let kept = stored === null ? null : policyOf(stored)
  const saveBest = async (policy: Policy) => {
    kept = policy
  }
  const best = new BestPolicy({ ...NO_START, loadBest: async () => kept, saveBest }, task)
  const versions = []
  for (const [version, returnOf] of evaluations.entries()) {
    const [policy, contest] = [
      policyOf(version),
      contestOf<Player | Baseline>((player, episode) => returnOf((player as Policy).steps, episode)),
    ]
    await contest.played(policy)
    await (version < evaluations.length - 1 ? best.challenge(policy, contest, never) : best.settle(policy, null, contest, () => always))
    versions.push(kept!.steps)
  }
  return versions
}

test('a record from luck or from easier episodes decides nothing, and the last policy wins a tie', async () => {
  assert.deepEqual(await bestAfter([() => 500, (version) => 10 + version, () => 3]), [0, 1, 2])
})

test('the best policy outlasts a slow decline, and a restart', async () => {
  const declining = (version: number, episode: number) => Math.sin(episode * (version + 1)) - 0.05 * version
  assert.deepEqual(await bestAfter(Array(12).fill(declining)), Array(12).fill(0))
  assert.deepEqual(await bestAfter([(version) => version, (version) => version], 7), [7, 7])
})

test('a fall must be large and last, is stored with the best policy, and ends when the policy recovers', async () => {
  const returns = [-5, -6, -6, -40, -5.1, -40, -40, -5.1, -40]
  const policyOf = (version: number) => ({ steps: version, replica: { version, parameters: Float32Array.of(version) } }) as Policy
  let isMarked = false
  const saveBest = async (_: Policy, { hasFallen }: { hasFallen?: true | undefined }) => {
    isMarked = hasFallen === true
  }
  const best = new BestPolicy({ ...NO_START, loadBest: async () => null, saveBest }, task, () => -50)
  const marks = []
  for (const version of returns.keys()) {
    const [policy, contest] = [policyOf(version), contestOf<Player | Baseline>((player) => returns[(player as Policy).steps]!)]
    await contest.played(policy)
    await (version < returns.length - 1 ? best.challenge(policy, contest, never) : best.settle(policy, null, contest, () => always))
    marks.push(Number(isMarked))
  }
  assert.deepEqual([marks.join(''), best.fall], ['000000101', { steps: 0, best: -5, latest: -40 }])
})

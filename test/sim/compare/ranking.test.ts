/** The grid, the ranking and the views of a comparison of ordinary runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawPicture } from '../../../src/observe/comparison/picture.ts'
import { planCell } from '../../../src/sim/compare/cell.ts'
import { gridOf } from '../../../src/sim/compare/grid.ts'
import { episodeSeed, type RunResult, runCellsOf, type Scored } from '../../../src/sim/compare/ordinary.ts'
import { rank } from '../../../src/sim/compare/ranking.ts'
import { rankingsText, runsCsv, shownRuns } from '../../../src/sim/compare/ranking-views.ts'
import { type Entry, rankingsOf } from '../../../src/sim/compare/rankings.ts'
import { meanOf } from '../../../src/util/numbers.ts'
import { seededRandom } from '../../../src/util/random.ts'

const entrant = (scores: readonly number[], lacksRuns = false) => ({ scores: new Map(scores.entries()), lacksRuns })
const rounded = (values: readonly number[] | null | undefined) => values?.map((value) => Number(value.toFixed(2)))

/** A run's returns, where one number stands for 100 equal ones. */
type Returns = number | readonly number[]
type Outcomes<T> = (values: string, seed: number) => T

function scoreOf(given: Returns): Scored {
  const returns = typeof given === 'number' ? Array<number>(100).fill(given) : given
  return { mean: meanOf(returns), standardError: 0.5, episodes: returns.length, steps: 100, sampled: false, episodeSeed: 0, returns }
}

/** The runs of the grid `given`. `outcome` gives each its returns, or the reason of its failure. By default the `fresh` ones are the same. */
function entriesOf(given: Record<string, unknown>, outcome: Outcomes<Returns | string>, fresh?: Outcomes<Returns | null>): Entry[] {
  return runCellsOf(given, 'room-v0').map((cell, i) => {
    const values = Object.values(cell.flags).join(' ')
    const ended = outcome(values, cell.seed)
    const run = { cell, algorithm: cell.flags.algo ?? 'ppo', dataDir: `run${i}`, policyFile: `policy${i}`, exportCommand: `export ${i}` }
    if (typeof ended === 'string') return { ...run, failure: ended }
    const [score, later] = [scoreOf(ended), fresh === undefined ? ended : fresh(values, cell.seed)]
    const result: RunResult = {
      ...{ cell, host: 'a', steps: 600, curve: [[300, score.mean - 1]], curveOf: 'training', score, length: 1, warnings: [] },
      ...(later !== null && { fresh: scoreOf(later) }),
    }
    return { ...run, result }
  })
}

test('intervals are Student’s, and a gap is paired by seed', () => {
  // The scores spread widely, but the differences are 1, 2, 1, 2: a mean of 1.5 with a standard error of 0.2887, and t(3) is 3.182.
  const { standings, hasWinner } = rank([entrant([9, 18, 29, 38]), entrant([10, 20, 30, 40])])
  assert.deepEqual(rounded(standings[0]!.score!.interval), [4.46, 45.54])
  assert.deepEqual(rounded(standings[1]!.behind!.interval), [0.58, 2.42])
  assert.equal(hasWinner, true)
})

test('too few seeds name no winner, and say how many would', () => {
  assert.equal(rank([entrant([5, 5]), entrant([0, 0])]).hasWinner, false)
  // The differences 0, 1, 2 have a mean and a deviation of 1. t(5) / √6 is 1.05, and t(6) / √7 is 0.92.
  const { standings, hasWinner } = rank([entrant([0, 1, 2]), entrant([0, 0, 0])])
  assert.deepEqual([hasWinner, standings[1]!.behind!.seedsNeeded], [false, 7])
  assert.equal(rank([entrant([1, 2, 3]), entrant([1, 2, 3])]).standings[1]!.behind!.seedsNeeded, null)
})

test('a setting that lacks runs cannot win, and neither can one without a rival', () => {
  assert.equal(rank([entrant([5, 5, 5], true), entrant([0, 0, 0])]).hasWinner, false)
  assert.equal(rank([entrant([], true), entrant([0, 0, 0])]).hasWinner, false)
  assert.equal(rank([entrant([], true), entrant([0, 0, 0]), entrant([5, 5, 5])]).hasWinner, true)
})

test('of 100 comparisons between equal settings at most 8 name a winner, and a real lead is found', () => {
  const COMPARISONS = 1_000
  const random = seededRandom('equal settings')
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random.uniform())) * Math.cos(2 * Math.PI * random.uniform())
  const noises = {
    normal,
    collapsing: () => normal() - (random.below(5) === 0 ? 20 : 0),
    coin: () => random.below(2),
  }
  const winnersOf100 = (settings: number, length: number, noise: () => number, lead = 0): number => {
    const hasWinner = (): boolean => {
      const luckOfEpisodes = Array.from({ length }, () => 5 * normal())
      return rank(Array.from({ length: settings }, (_, i) => entrant(luckOfEpisodes.map((luck) => luck + noise() + (i === 0 ? lead : 0)))))
        .hasWinner
    }
    return (100 * Array.from({ length: COMPARISONS }, hasWinner).filter(Boolean).length) / COMPARISONS
  }
  for (const [name, noise] of Object.entries(noises))
    for (const [settings, seeds] of [
      [2, 3],
      [2, 10],
      [6, 5],
    ] as const) {
      const winners = winnersOf100(settings, seeds, noise)
      assert.ok(winners <= 8, `${winners} of 100 with ${name} noise, ${settings} settings and ${seeds} seeds`)
    }
  assert.ok(winnersOf100(4, 5, noises.normal, 4) >= 90)
})

test('each situation has its own ranking, unless only the environment varies', () => {
  const scores: Record<string, number> = { 'ppo mild': 1, 'sac mild': 2, 'ppo cold': -5, 'sac cold': -9 }
  const both = rankingsOf(entriesOf({ algo: 'ppo,sac', vary: ['env.weather=mild,cold'] }, (values, seed) => scores[values]! + (seed % 3)))
  assert.deepEqual(
    both.map(({ situation, winner, best }) => [situation, winner, best?.seed]),
    [
      ['env.weather mild', 'sac', 2],
      ['env.weather cold', 'ppo', 2],
    ],
  )
  const alone = rankingsOf(entriesOf({ vary: ['env.weather=mild,cold'] }, (values) => scores[`ppo ${values}`]!))
  assert.equal(alone.length, 1)
  assert.match(rankingsText(alone), /The winner is ppo, env.weather mild.*\nThese settings change the environment/)
})

test('a failed run is a row with its reason, and keeps its setting from winning', () => {
  const text = rankingsText(
    rankingsOf(entriesOf({ algo: 'ppo,sac', seeds: 4 }, (algo, seed) => (algo === 'ppo' ? 0 : seed === 2 ? 'a|b\nc' : 9))),
  )
  assert.match(text, /\| 1 +\| sac .*\| 3 of 4, 1 failed \|/)
  assert.match(text, /\| sac +\| 2 +\| a\\\|b c \|/)
  assert.match(text, /There is no winner, because only 3 of the 4 runs of sac have finished\./)
})

test('a rival whose runs have not finished is not said to need more seeds', () => {
  const entries = entriesOf({ algo: 'ppo,sac', seeds: 3 }, (algo, seed) => (algo === 'ppo' ? 9 + seed : seed > 1 ? 'failed' : 0))
  assert.match(rankingsText(rankingsOf(entries)), /sac, which has finished only \d of its 3 runs\./)
})

test('the values of users stay text in the CSV file and the picture', () => {
  const entries = entriesOf({ seeds: 1, vary: ['env.name==SUM(1),<script>'] }, (name) => (name === '<script>' ? -2 : '@cmd'))
  assert.equal(
    runsCsv(entries),
    "env,algo,env.name,seed,source,reason,steps,return\nroom-v0,ppo,'=SUM(1),1,failure,'@cmd,,\nroom-v0,ppo,<script>,1,training,,300,-3\nroom-v0,ppo,<script>,1,score,,600,-2\n",
  )
  const svg = drawPicture({ title: '', ...shownRuns(entries), labels: { x: '', y: '' } })
  assert.ok(svg.includes('env.name &lt;script&gt;') && !svg.includes('<script'))
})

test('the grid keeps brackets whole, and every run has a limit', () => {
  const cells = runCellsOf({ seeds: 2, seed: 7, vary: ['layers=[64,64],[256]'], until: 'solved' }, 'CartPole-v1')
  assert.deepEqual(
    cells.map(({ seed, flags }) => `${seed} ${flags['set.layers']}`),
    ['7 [64,64]', '7 [256]', '8 [64,64]', '8 [256]'],
  )
  assert.deepEqual(cells[0]!.shared, { until: 'solved,steps=100000', cores: '1', 'eval-every': '0' })
  assert.throws(() => runCellsOf({ loss: '0.1' }, 'CartPole-v1'), { code: 'usage', message: /^--loss needs several peers/ })
  assert.throws(() => runCellsOf({ set: ['gamma=1'], vary: ['gamma=0.5,0.9'] }, 'CartPole-v1'), { code: 'usage' })
})

test('equal returns in few episodes name no winner, and in many they do', () => {
  const rankingWith = (episodes: number) =>
    rankingsOf(entriesOf({ algo: 'ppo,sac' }, (algo) => Array(episodes).fill(algo === 'ppo' ? 0 : -1)))
  const [few] = rankingWith(33)
  assert.deepEqual([few!.winner, few!.settings[1]!.behind!.isClear], [null, false])
  assert.match(rankingsText([few!]), /no winner, because the episodes are too few to tell ppo from sac.* With --episodes 34, /)
  assert.equal(rankingWith(34)[0]!.winner, 'ppo')
})

test('seeds that agree only because each has met one rare loss name no winner, unless the lead is far larger', () => {
  const winnerAgainst = (fee: number) =>
    rankingsOf(entriesOf({ algo: 'ppo,sac' }, (algo) => (algo === 'ppo' ? [-100, ...Array(99).fill(0)] : -fee)))[0]!.winner
  // The 300 episodes alone put a lead of 1.5 at [0.37, 2.63], but not with three more losses.
  assert.deepEqual([1.5, 2.5, 10].map(winnerAgainst), [null, null, 'ppo'])
})

test('no winner is named against the fresh episodes, or before they have been played', () => {
  const rankingsWith = (fresh: Outcomes<Returns | null>) =>
    rankingsOf(entriesOf({ algo: 'ppo,sac' }, (algo) => (algo === 'ppo' ? 0 : -1), fresh))
  const contradicted = rankingsWith((algo) => (algo === 'ppo' ? -12.5 : -1))
  assert.equal(contradicted[0]!.winner, null)
  assert.match(rankingsText(contradicted), /no winner, because sac did better than ppo on fresh episodes/)
  for (const missing of ['ppo', 'sac']) assert.equal(rankingsWith((algo) => (algo === missing ? null : 0))[0]!.winner, null)
  // Fresh episodes that are harder for both settings contradict nothing.
  assert.equal(rankingsWith((algo) => (algo === 'ppo' ? -12.5 : -13.5))[0]!.winner, 'ppo')
})

test('scores and fresh episodes are different episodes for each seed', () => {
  assert.equal(new Set([1, 2].flatMap((seed) => [episodeSeed(seed, 'score'), episodeSeed(seed, 'fresh')])).size, 4)
})

test('a simulated SAC begins to learn when that of start does', () => {
  const env = 'MountainCarContinuous-v0'
  const [cell] = gridOf({ algo: 'sac', preset: 'modern', peers: '2', until: 'steps=2k' }, { env })
  const { peer } = planCell(cell!, env).settings
  assert.deepEqual([peer.run.newRun.hyperparameters.learningStarts, peer.until.kind], [1_000, 'forever'])
})

/** The verdict, advice and warning that follow from what a policy and the baselines do in their episodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Summariser } from '../../src/daemon/summary/summary.ts'
import { watchLearning } from '../../src/daemon/warnings/not-learning.ts'
import { Signs } from '../../src/learn/collect/signs.ts'
import { ADVICE, nextStep } from '../../src/observe/next-step.ts'
import { resultLine } from '../../src/observe/summary-text.ts'
import { scoreOf } from '../../src/peer/evaluating/baselines.ts'
import { hostPeersSchema } from '../../src/store/hosts.ts'

/** The return, length and success rate of a player's 40 episodes. */
type Player = readonly [value: number, length: number, successRate?: number]

interface Story {
  readonly own: Player
  readonly random: Player
  readonly constant: Player
  readonly learned: boolean
  readonly progress?: object
  readonly environment?: object
  readonly stepMs?: number
}

const STEPS = 40_000

function score([value, length, rate]: Player) {
  const success = (episode: number) => rate !== undefined && { success: Number(episode < 40 * rate) }
  return scoreOf(Array.from({ length: 40 }, (_, i) => ({ value, length, isCut: false, ...success(i) })))
}

/** The summary and the learning warnings of a run whose actions are certain, and at the bounds of [-1, 1]. */
function told({ own, random, constant, learned, ...more }: Story, isEvaluated = true) {
  const signs = { window: { count: 100, std: 1 }, lengthsDiffer: true, onlyReturn: null, atBounds: 0.9 }
  const counters = { steps: STEPS, updates: 9, episodes: 900, returnMean: own[0], lengthMean: own[1], successRate: own[2], solved: null }
  const progress = { ...counters, signs, statistics: {}, ...more.progress }
  const learner = { progress: () => progress, onProgress: () => () => {}, describe: () => ({ machine: { step: { stepMs: more.stepMs } } }) }
  const environment = { id: 'Task', options: {}, ...more.environment }
  const manifest = {
    algorithm: { id: 'ppo', hyperparameters: {}, fitted: true },
    environment,
    network: { heads: [{ name: 'mean', size: 1 }] },
    wrappers: [{ id: 'normaliseObservations' }],
  }
  const baselines = { random: score(random), constant: score(constant), hasAllConstants: true }
  const latest = { greedy: score(own), sampled: null, needsSampling: false, baselines, learned, steps: STEPS }
  const evaluations = isEvaluated ? { latest } : null
  const peer = { run: { learner, manifest, environment: {} }, evaluations, ledger: { terms: { hasRunEnded: true } }, solved: {} } as never
  const status = { peer: 'a', wholeRun: { steps: STEPS, peers: [], aloneStepsPerSecond: null } } as never
  const summary = new Summariser(peer, isEvaluated ? null : 'it is off', 'save it.').of(status, 'reached 40000 steps')!
  const warnings: string[] = []
  const listeners: ((event: object) => void)[] = []
  watchLearning(peer, {
    settings: { until: { kind: 'steps', steps: STEPS }, run: { join: true }, flags: {} },
    dataDir: 'run',
    warn: (code: string, message: string) => warnings.push(`${code}: ${message}`),
    on: (listener: () => void) => listeners.push(listener) && (() => {}),
    clock: { now: () => 0 },
  } as never)
  for (const listener of listeners) listener({ event: 'stats' })
  return { summary, first: summary.lines[0]!, next: summary.lines[2]!, text: summary.lines.join(' '), warnings }
}

const DRONE: Story = { own: [-3.83, 4], random: [-29, 29], constant: [-3.83, 4], learned: false }
const TRAPS: Story = { own: [-13, 4, 0], random: [-29, 21, 0], constant: [-100, 100, 0], learned: true }
const CAR: Story = { own: [3, 100, 0], random: [-20, 100, 0], constant: [0, 100, 0], learned: true }
const MAZE: Story = { own: [-16, 16, 1], random: [-90, 90, 0.2], constant: [-100, 100, 0], learned: true }

test('the first sentence has the success rate, if the environment reports one', () => {
  const { summary, first, next } = told(MAZE)
  assert.equal(summary.successRate, 1)
  assert.match(first, /^The policy has learned: its success rate is 100%, it returns -16\.0 /)
  assert.equal(next, 'Next: save it.')
  assert.match(told(CAR, false).first, /^The success rate in training is 0%, and the return is 3\.00 /)
  assert.match(told({ ...MAZE, progress: { successes: { unreported: 93 } } }, false).first, /100% \(of the 7 episodes with is_success\)/)
  assert.equal('successRate' in told(DRONE).summary, false)
  assert.doesNotMatch(told(DRONE).text, /succe/)
})

test('a policy that never succeeds is not called learned, and is helped to a first success', () => {
  const { summary, first, next } = told(CAR)
  assert.equal(summary.learned, true)
  assert.match(first, /^The policy never succeeds: its success rate is 0%/)
  assert.equal(next, `Next: ${ADVICE.exploring}. Otherwise ${ADVICE.misleading}.`)
  assert.equal(told(TRAPS).next, `Next: ${ADVICE.quitting}. Otherwise ${ADVICE.exploring}.`)
})

test('a policy that rarely succeeds is told so, and can still be saved if no higher rate is possible', () => {
  const lottery: Story = { own: [5, 10, 0.05], random: [1, 10, 0.025], constant: [0, 10, 0], learned: true }
  const { summary, first, next, warnings } = told(lottery)
  assert.equal(summary.learned, true)
  assert.match(first, /^The policy earns more than the baselines, but rarely succeeds: its success rate is 5%/)
  assert.equal(next, `Next: ${ADVICE.rare}. Otherwise save it.`)
  assert.deepEqual(warnings, [])
  assert.equal(nextStep({ ...summary, improving: true }, 'save it.'), `${ADVICE.rare}. Otherwise train for longer.`)
  const atGoal = { ...summary, reason: 'success' }
  assert.match(resultLine(atGoal, {}), /^The policy has learned/)
  assert.equal(nextStep(atGoal, 'save it.'), 'save it.')
  assert.equal(told({ ...lottery, own: [5, 10, 0.1] }).next, 'Next: save it.')
})

test('a higher return that brings fewer of the rare successes puts the reward in doubt', () => {
  const ferry: Story = { own: [104, 145, 0.05], random: [67, 140, 0.075], constant: [69, 130, 0.05], learned: true }
  assert.equal(told(ferry).next, `Next: ${ADVICE.misleading}.`)
  assert.doesNotMatch(told({ ...ferry, own: [68, 145, 0.05], learned: false }).text, /succeed more often|success pays/)
})

test('a run that has barely begun is first told to train for longer, unless its episodes show a fault', () => {
  const next = (story: Story, steps: number, reason: string) => nextStep({ ...told(story).summary, steps, reason }, 'save it.')
  const blank: Story = { own: [5, 10], random: [5.1, 10], constant: [5.1, 10], learned: false }
  assert.equal(next(CAR, 10_000, 'stopped'), `train for longer. Otherwise ${ADVICE.exploring}.`)
  assert.equal(next(blank, 10_000, 'stopped'), `train for longer. Otherwise ${ADVICE.reward}.`)
  assert.equal(next(CAR, 2_000, 'steps'), next(CAR, 10_000, 'stopped'))
  assert.equal(next(CAR, 500_000, 'stopped'), next(CAR, STEPS, 'steps'))
  assert.equal(next(DRONE, 10_000, 'stopped'), `${ADVICE.quitting}.`)
  assert.equal(next(MAZE, 10_000, 'stopped'), 'save it.')
})

test('only the summary says "Next:"', () => {
  const exploring = { signs: { window: { count: 100, std: 1 }, onlyReturn: null, atBounds: 0 } }
  for (const story of [DRONE, { ...DRONE, own: [-40, 29], progress: exploring } as const]) {
    const { warnings } = told(story)
    assert.match(warnings.join(), /^not_learning: .*\. (If these|Check that)/)
    assert.doesNotMatch(warnings.join(), /Next:/)
  }
})

test('a step counter that reset forgets is told apart from a policy that has learned to quit', () => {
  const after = (lasting: number, earlier = 0) => {
    const [all, shard] = [new Signs(), new Signs()]
    for (let i = 0; i < 900; i++) {
      shard.noteEpisode(i < lasting ? -29 : -1, i < lasting ? 29 : 1)
      if (i % 100 === 99) all.add(shard.take())
    }
    const progress = { episodes: 900 + earlier, signs: { ...all.read(), window: { count: 100, std: 0 } }, hints: { truncations_vary: '' } }
    return told({ own: [-1, 1], random: [-10, 10], constant: [-1, 1], learned: false, progress })
  }
  const { text, next, warnings } = after(2)
  assert.equal(next, `Next: ${ADVICE.reset}. Otherwise ${ADVICE.invalid}.`)
  assert.match(warnings.join(), /^not_learning: .*first step\. Check that reset/)
  assert.doesNotMatch(text + warnings, /quitting/)
  for (const other of [after(15), after(0), after(2, 5_000)]) assert.doesNotMatch(other.text + other.warnings, /reset/)
})

test('varying truncations are named although the policy has learned, which can still be saved', () => {
  assert.equal(told({ ...MAZE, progress: { hints: { truncations_vary: '' } } }).next, `Next: ${ADVICE.truncation}. Otherwise save it.`)
})

test('a policy that fails early where steps cost is told that quitting pays, and nothing else', () => {
  const { summary, text, next, warnings } = told(DRONE)
  assert.doesNotMatch(nextStep({ ...summary, findings: { ...summary.findings, hiddenState: true } }, ''), /memory/)
  assert.match(text, /ends its episodes after 4 steps, where random actions last 29\./)
  assert.equal(next, `Next: ${ADVICE.quitting}.`)
  assert.match(warnings.join(), /^not_learning: .*quitting pays/)
})

test('reaching a goal early is no quitting', () => {
  const unreported: Story = { own: [-80, 80], random: [-500, 500], constant: [-500, 500], learned: true }
  const corridor: Story = { own: [-2, 2, 1], random: [-30, 30, 0.9], constant: [-2, 2, 1], learned: false }
  assert.equal(told(unreported).next, 'Next: save it.')
  assert.doesNotMatch(told(corridor).text, /ends its episodes|quitting/)
})

test('a tiny lead is no win, and a crash that is reported as truncated is named first', () => {
  const { summary, first, next } = told({ ...DRONE, own: [-3.829, 4], learned: true, progress: { hints: { truncations_vary: '' } } })
  assert.equal(summary.learned, true)
  assert.match(first, /^The policy beats the baselines by too little to matter/)
  assert.equal(next, `Next: ${ADVICE.truncation}. Otherwise ${ADVICE.quitting}.`)
})

test('a lead counts although random actions are ruinous, or although all returns are large', () => {
  const ruinous: Story = { own: [-60, 50], random: [-10_000, 50], constant: [-100, 50], learned: true }
  const large: Story = { own: [1_005, 50], random: [1_000, 50], constant: [1_001, 50], learned: true }
  for (const story of [ruinous, large]) assert.equal(told(story).next, 'Next: save it.')
})

test('a reward that leads away from success is named', () => {
  const { first, next } = told({ own: [50, 50, 0.1], random: [20, 20, 0.7], constant: [30, 30, 0.5], learned: true })
  assert.match(first, /^The policy earns more than the baselines, but succeeds less often/)
  assert.equal(next, `Next: ${ADVICE.misleading}.`)
})

test('a policy that has reached a good constant action gets no warning, and one that trails it does', () => {
  const story: Story = { own: [20, 20], random: [0, 20], constant: [20, 20], learned: false }
  assert.deepEqual(told(story).warnings, [])
  assert.equal(told(story).next, `Next: ${ADVICE.constant}. Otherwise train for longer.`)
  const trailing = told({ ...story, own: [-20, 20] })
  assert.match(trailing.warnings.join(), /^actions_at_bounds: .*bounds\. The learning rate is probably too high/)
  assert.doesNotMatch(trailing.text, /reward depends|memory/)
})

test('a game is judged by its own measure', () => {
  const poker: Story = { own: [0.2, 1], random: [0, 2], constant: [0.4, 1], learned: false, environment: { players: 2 } }
  const { text, next, warnings } = told({ ...poker, progress: { statistics: { 'game/exploitability': 0.2 } } })
  assert.match(text, /Its exploitability is 0\.200/)
  assert.match(next, /^Next: judge the policy by its exploitability/)
  assert.doesNotMatch(text, /reward|ends its episodes/)
  assert.deepEqual(warnings, [])
  assert.match(told(poker).next, /against an earlier one/)
})

test("a launcher keeps the new facts of a host's summary", () => {
  const summary = JSON.parse(JSON.stringify(told(TRAPS).summary))
  const row = { name: 'a', folder: '', id: null, state: 'stopped', steps: 1, returnMean: null, cause: null, exceptions: [], summary }
  assert.deepEqual(hostPeersSchema.parse([row])[0]!.summary, summary)
})

test('where slow steps and continuous actions call for more training, the summary also suggests SAC', () => {
  const story: Story = {
    own: [50, 100],
    random: [0, 100],
    constant: [10, 100],
    learned: true,
    environment: { spaces: { actionRange: '-1 to 1' } },
  }
  const next = (stepMs: number, improving: boolean) => nextStep({ ...told({ ...story, stepMs }).summary, improving }, 'save it.')
  assert.equal(next(20, true), 'train for longer, or try a new run with --algo sac, which often needs fewer steps.')
  assert.equal(next(1, true), 'train for longer.')
  assert.equal(next(20, false), 'save it.')
})

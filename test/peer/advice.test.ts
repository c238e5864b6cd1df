/** The evidence behind a summary's advice. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Summariser } from '../../src/daemon/summary/summary.ts'
import { createEngine } from '../../src/engines/create.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { Experience } from '../../src/learn/collect/experience.ts'
import { Signs } from '../../src/learn/collect/signs.ts'
import { hasHiddenState } from '../../src/learn/hidden-state.ts'
import { findingsText, nextStep } from '../../src/observe/next-step.ts'
import { seededRandom } from '../../src/util/random.ts'

/** The summary after 60 reports of a learner whose rate starts at 1. Both functions take the share of the run. */
function summaryAfter(returnAt: (share: number) => number, rateAt: (share: number) => number, std = 1, lengthMean = 20) {
  const listeners: ((progress: object) => void)[] = []
  let progress: object = { steps: 0 }
  const learner = { progress: () => progress, onProgress: (listener: () => void) => listeners.push(listener), describe: () => ({}) }
  const manifest = { algorithm: { id: 'ppo', hyperparameters: { learningRate: 1 } }, environment: {}, network: {} }
  const summariser = new Summariser(
    { run: { learner, manifest }, evaluations: null, ledger: { terms: { hasRunEnded: true } }, solved: { isReached: false } } as never,
    'it is off',
    'save it.',
  )
  for (let i = 1; i <= 60; i++) {
    const statistics = { 'train/learning_rate': rateAt(i / 60) }
    const signs = { window: { count: 100, std }, lengthsDiffer: true }
    progress = { steps: 1_000 * i, episodes: 100 * i, returnMean: returnAt(i / 60), lengthMean, statistics, signs }
    for (const listener of listeners) listener(progress)
  }
  return summariser.of({ peer: 'a', wholeRun: { steps: 60_000, peers: [], aloneStepsPerSecond: null } } as never, 'reached 60000 steps')!
}

const annealed = (share: number) => 1 - share
const constant = () => 1
const risesUntil = (end: number) => (share: number) => 100 * Math.min(1, share / end)

test('a return is no longer rising only if it was flat while the learning rate was high', () => {
  assert.equal(summaryAfter(risesUntil(1), annealed).improving, true)
  assert.equal(summaryAfter(risesUntil(0.2), annealed).improving, false)
  assert.equal(summaryAfter(risesUntil(0.5), constant).improving, false)
  assert.equal(summaryAfter(risesUntil(0.5), annealed).improving, null)
  assert.equal(summaryAfter(risesUntil(0.2), annealed, 200).improving, null)
})

test('nothing is known of a return that never left its start, as before the first update', () => {
  const { improving, lines } = summaryAfter(() => 2.5, constant, 0)
  assert.equal(improving, null)
  assert.match(lines.join(' '), /whether more steps would help is not known\. Next: compare the return with that of random actions/)
})

test('a run that was solved and then stopped is not doubted, unless an evaluation failed it', () => {
  const stopped = { ...summaryAfter(risesUntil(0.2), constant), reason: 'stopped' } as const
  assert.equal(nextStep(stopped, 'save it.', true), 'save it.')
  assert.match(nextStep({ ...stopped, learned: false }, 'save it.', true), /^check that the reward/)
})

test('only a policy that has learned is told to save itself, and memory is named only with evidence', () => {
  const next = (more: object) => nextStep({ ...summaryAfter(risesUntil(0.2), constant), ...more }, 'save it.')
  assert.equal(next({ learned: true }), 'save it.')
  assert.equal(next({ learned: true, findings: { hiddenState: true } }), 'try a new run with a recurrent layer (--set memory=64).')
  for (const reason of ['steps', 'solved', 'stopped']) assert.match(next({ learned: false, reason }), /^check that the reward/)
  assert.doesNotMatch(next({ learned: false, findings: { hiddenState: false } }), /memory/)
})

test('a summary names an action that stays at one bound, and episodes that end at once', () => {
  const signs = new Signs()
  for (let i = 0; i < 400; i++) signs.noteActions([i % 2 ? 3 : -3, 0, -1.5], boxSpace([3], -1, 1))
  const quitting = summaryAfter(() => -100, constant, 0, 1)
  assert.equal(findingsText({ ...quitting, findings: signs.read() }), ' The policy keeps action 2 at its lower bound.')
  assert.match(quitting.lines[1]!, /The policy ends its episodes at once\.$/)
})

test('a pendulum has a hidden state exactly if its speed is not observed', async () => {
  const engine = await createEngine('wasm', { deterministic: true })
  for (const observationSize of [2, 3]) {
    const random = seededRandom(1)
    const { recorder } = new Signs()
    const rollout = new Experience({ steps: 50, environments: 10, observationSize, actionWidth: 1, discrete: true })
    while (recorder.latest === null) {
      for (let first = 0; first < 10; first++) {
        let angle = 6 * random.uniform()
        let speed = 0
        for (let row = first; row < 500; row += 10) {
          rollout.observations.set([Math.cos(angle), Math.sin(angle), speed].slice(0, observationSize), row * observationSize)
          rollout.actions[row] = random.below(3)
          speed += 0.1 * (rollout.actions[row]! - 1) + 0.5 * Math.sin(angle)
          angle += 0.05 * speed
        }
      }
      rollout.truncated.fill(1, 490)
      recorder.note(rollout, 50)
    }
    const work = hasHiddenState(engine, recorder.latest)
    let next = work.next()
    while (!next.done) next = work.next()
    assert.equal(next.value, observationSize === 2)
  }
})

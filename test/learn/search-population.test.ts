/** The members of one learner: their turns, values, copies and saved state. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { algorithmNamed, algorithmsWith } from '../../src/learn/algorithms/registry.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { searchable } from '../../src/learn/search/ranges.ts'
import { savedCandidates } from '../../src/learn/search/saved.ts'
import type { CandidateState } from '../../src/ports/search.ts'
import { learner, NORMALISED, train } from './search-population-fixtures.ts'

const search = (core: LearnerCore) => core.progress(false, null).search!
const copies = (core: LearnerCore) => search(core).events.filter((event) => event.event === 'copy')
const give = (core: LearnerCore, member: number) => core.search({ kind: 'give', member }) as CandidateState

for (const id of algorithmsWith(({ search: space }) => space !== undefined)) {
  test(`${id}: each mutable hyperparameter changes during a run, as if it had been given`, async () => {
    const rules = algorithmNamed(id).hyperparameters
    const wrappers = id === 'ppo' ? NORMALISED : []
    const learned = (core: LearnerCore) => {
      const { parameters } = train(core, 128).saveState({ replay: false })
      core.dispose()
      return parameters as Float32Array
    }
    // One step behind a reward, so that a stored return does not depend on gamma.
    const base = id === 'apex' ? { nStep: 1, priorityExponent: 0.6 } : {}
    const before = learned(await learner(id, 100_000, base, null, { wrappers }))
    for (const name of searchable(id).filter((one) => !one.startsWith('final'))) {
      const value = rules[name]!.kind === 'integer' ? 2 : name === 'updatesPerStep' ? 1 : name === 'targetKl' ? 1e-6 : 0.02
      // The creator's value is forced into the space.
      const space = { [name]: { low: value, high: value, scale: 'linear' } } as const
      const searched = learned(await learner(id, 100_000, base, space, { wrappers }))
      assert.notDeepEqual(searched, before, name)
      if (['learningRate', 'clipRange'].includes(name) || (id === 'apex' && name === 'gamma')) continue
      const discounted = wrappers.map((use) =>
        name === 'gamma' && use.id === 'normaliseRewards' ? { ...use, options: { gamma: value } } : use,
      )
      assert.deepEqual(searched, learned(await learner(id, 100_000, { ...base, [name]: value }, null, { wrappers: discounted })), name)
    }
  })

  test(`${id}: a restored learner goes on with its members bit for bit`, async () => {
    const make = () => learner(id, 1_280, {}, undefined, { wrappers: id === 'ppo' ? NORMALISED : [] })
    const whole = train(await make(), 150)
    const restored = await make()
    const state = structuredClone(whole.saveState({ replay: true }))
    restored.restoreState(state)
    assert.deepEqual(search(restored), search(whole))
    assert.deepEqual(
      savedCandidates(state).map(({ member, steps }) => [member, steps]),
      search(whole).members.map(({ member, steps }) => [member, steps]),
    )
    assert.deepEqual(savedCandidates(state)[3]!.parameters, give(whole, 3).parameters)
    assert.deepEqual(train(restored, 270).saveState({ replay: true }), train(whole, 270).saveState({ replay: true }))
  })
}

test("members take equal turns, and their schedules go by the peer's steps", async () => {
  const space = { lambda: { low: 0.5, high: 1, scale: 'linear' } } as const
  const core = train(await learner('ppo', 5_120, { finalLearningRate: 1e-9 }, space), 512)
  assert.deepEqual(
    search(core).members.map(({ steps, scores, isDue }) => [steps, scores.length, isDue]),
    Array(4).fill([128, 1, false]),
  )
  assert.equal(search(core).members[0]!.values.lambda, 0.95)
  core.update()
  assert.ok(Math.abs(core.progress(false, null).statistics['train/learning_rate']! - 0.009) < 1e-6)
})

test('with more peers the best members stay, and with fewer the best is varied', async () => {
  const core = train(await learner('ppo', 5_120), 512)
  core.search({ kind: 'peers', peers: 4 })
  assert.equal(search(core).members.length, 4)
  train(core, 1_024)
  const scores = search(core).events.filter((event) => event.event === 'score')
  const [best] = scores.slice(-4).sort((a, b) => b.mean - a.mean)
  assert.deepEqual(
    search(core).members.map(({ member }) => member),
    [best!.member],
  )
  core.search({ kind: 'peers', peers: 2 })
  train(core, 1_280)
  assert.deepEqual(
    copies(core).map(({ reason, fromMember }) => [reason, fromMember]),
    [['added', best!.member]],
  )
  assert.equal(search(core).members.length, 2)
})

test('a member copies only a sound candidate that plays better, takes all of it, and the episode window starts afresh', async () => {
  const space = { learningRate: { low: 1e-9, high: 0.01, scale: 'log' } } as const
  const good = await learner('ppo', 5_120, {}, space)
  const bad = await learner('ppo', 5_120, { learningRate: 1e-9, finalLearningRate: 1e-9 }, space)
  for (const core of [good, bad]) core.search({ kind: 'peers', peers: 4 })
  const state = give(train(good, 2_048), 0)
  const check = (changes: Partial<CandidateState>, claimed = 0) =>
    bad.search({ kind: 'check', member: 0, fromPeer: 'other', fromMember: 0, state: { ...state, ...changes }, claimed })
  train(bad, 512)
  assert.equal(check({}), null, 'not at the beginning of a run')
  train(bad, 1_024)
  assert.equal(check(give(bad, 0)), 'no_better')
  assert.equal(check({}, 1e6), 'overstated')
  for (const values of [state.moments.values.subarray(1), state.moments.values.map(() => -1), state.moments.values.map(() => Number.NaN)])
    assert.equal(check({ moments: { steps: 1, values } }), 'overstated')
  assert.equal(check({ target: state.parameters }), 'overstated')
  assert.deepEqual(copies(bad), [])
  assert.notEqual(bad.progress(false, null).returnMean, null)

  assert.equal(check({ values: { learningRate: 99, layers: 3 } }), 'better')
  const [copy] = copies(bad)
  assert.deepEqual([copy!.fromPeer, copy!.steps, copy!.fromSteps, Object.keys(copy!.values)], ['other', 1_024, 2_048, ['learningRate']])
  assert.ok(copy!.values.learningRate! < 0.01 && copy!.values.learningRate! >= 0.005)
  const [ours, theirs] = [bad, good].map((core) => core.saveState({ replay: false }))
  for (const name of ['parameters', 'optimiser/0', 'optimiser/1', 'optimiser/count']) assert.deepEqual(ours![name], theirs![name], name)
  assert.deepEqual([bad.progress(false, null).returnMean, bad.steps], [null, 1_024])
  assert.equal(check({}), null, 'not before its new values have a score')
})

/** Its weights become such that no loss is finite. */
function ruin(core: LearnerCore): void {
  core.mix(new Float32Array(core.description.parameterCount).fill(1e30))
}

test('a member that diverges costs a copy, or a restart where it is alone', async () => {
  for (const [peers, fromOther] of [[1, true] as const, [4, false] as const]) {
    const core = await learner('a2c', 40_000)
    core.search({ kind: 'peers', peers })
    ruin(train(core, 1_100))
    train(core, 1_600)
    assert.deepEqual(
      copies(core).map(({ reason, member, fromMember }) => [reason, member !== fromMember]),
      [['diverged', fromOther]],
    )
    assert.ok(Number.isFinite(core.progress(false, null).statistics['train/value_loss']))
  }
})

test('where every member diverges again and again, the run ends', async () => {
  const core = await learner('a2c', 400_000)
  assert.throws(
    () => {
      for (let i = 0; i < 200; i++) {
        ruin(core)
        core.update()
      }
    },
    { code: 'diverged' },
  )
})

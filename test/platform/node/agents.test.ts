/** What agents tell their learner, and what it sees of them, both in this thread: nothing here waits. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { layout } from '../../../src/engines/layout/layout.ts'
import { AgentVector } from '../../../src/envs/loading/program/agent-vector.ts'
import { Channel, policiesOf, type ToldPolicy } from '../../../src/envs/loading/program/channel.ts'
import { AHEAD_STEPS, WAITING_STEPS } from '../../../src/envs/loading/program/limits.ts'
import { type AgentSpaces, type AgentTask, declareAgent, readAgentFile } from '../../../src/envs/loading/program/task.ts'
import { ExternalAgent } from '../../../src/platform/node/agents/agent.ts'
import { policyFacts } from '../../../src/policies/policy-facts.ts'
import { planOverPreset } from '../../support/task-plan.ts'
import { temporaryFolder } from './folder.ts'

const SPACES = { observationSpace: { kind: 'box', shape: [1], low: -1, high: 1 }, actionSpace: { kind: 'discrete', n: 3 } } as const

/** The learner's side of a task, whose agents act by a policy that takes each choice alike. */
function learnerOf(context: TestContext, task: AgentTask, algorithm = 'ppo', wrappers: readonly string[] = []) {
  const { environment, actionSpace } = { environment: { id: task.id, options: {} }, actionSpace: task.acted.space }
  const plan = planOverPreset({
    algorithm,
    environment: task.id,
    environmentOptions: {},
    hyperparameters: {},
    wrappers: wrappers.map((id) => ({ id, options: {} })),
  })
  const channel = new Channel<ToldPolicy>(policiesOf(task.episodes.line))
  const facts = policyFacts({ environment, algorithm, ...plan, normalisers: [], run: '', version: 0, steps: 0, returnMean: null })
  channel.send({ facts, parameters: new Float32Array(layout(facts.network).parameterCount), epsilon: 0, seed: 1 })
  const vector = new AgentVector(1, task.seen.space, actionSpace, task.masked, task.episodes.line)
  context.after(() => {
    channel.close()
    vector.close()
  })
  const out = {
    observations: new Float32Array(1),
    rewards: new Float32Array(1),
    terminated: new Uint8Array(1),
    truncated: new Uint8Array(1),
    finalObservations: new Float32Array(1),
  }
  vector.reset(0, out.observations)
  const taken = actionSpace.kind === 'discrete' ? new Int32Array(1) : new Float32Array(1)
  /** What the next step shows: how the one before ended, what it earned, what is seen now, and what the agent did there. */
  const step = () => {
    vector.step(taken, out)
    vector.taken(taken)
    const over = out.terminated[0] === 1 ? 'terminated' : out.truncated[0] === 1 ? 'truncated' : null
    return {
      over,
      last: over === null ? null : rounded(out.finalObservations),
      reward: out.rewards[0],
      sees: rounded(out.observations),
      does: taken[0],
    }
  }
  return { step, vector }
}

const rounded = ([value = Number.NaN]: Float32Array) => Math.round(value * 100) / 100

function declared(spaces: AgentSpaces = SPACES): AgentTask {
  return declareAgent(spaces)
}

test('a learner sees the episodes of several agents one after another, with what they did and earned', (context) => {
  const task = declared()
  const { step } = learnerOf(context, task)
  const a = new ExternalAgent(task)
  const b = new ExternalAgent(task)
  const first = a.act([0.1])
  const other = b.act([0.2])
  a.reward(1)
  const second = a.act([0.3], { reward: 0.5 })
  b.reward(5)
  b.end()
  a.end({ truncated: true, observation: [0.4], reward: 2 })
  const third = a.act([0.5])
  // The learner's own beginning, which nobody acted in.
  assert.partialDeepStrictEqual(step(), { over: 'truncated', reward: 0, sees: 0.1, does: first })
  assert.deepEqual(step(), { over: null, last: null, reward: 1.5, sees: 0.3, does: second })
  assert.deepEqual(step(), { over: 'truncated', last: 0.4, reward: 2, sees: 0.2, does: other })
  assert.deepEqual(step(), { over: 'terminated', last: 0.2, reward: 5, sees: 0.5, does: third })
})

test('an agent that is silent keeps the others from the learner for so many steps only', (context) => {
  const task = declared()
  const { step } = learnerOf(context, task)
  const silent = new ExternalAgent(task)
  const busy = new ExternalAgent(task)
  silent.act([0.1])
  silent.reward(3)
  for (let i = 0; i < WAITING_STEPS; i++) busy.act([0.2])
  silent.act([0.9])
  assert.equal(step().sees, 0.1)
  assert.partialDeepStrictEqual(step(), { over: 'truncated', last: 0.1, reward: 3, sees: 0.2 })
  for (let i = 1; i < WAITING_STEPS; i++) assert.partialDeepStrictEqual(step(), { over: null, sees: 0.2 })
})

test('what an agent does too far ahead of its learner is not learned from, and its episode is cut off', (context) => {
  const task = declared()
  const { step } = learnerOf(context, task)
  const agent = new ExternalAgent(task)
  for (let i = 0; i < AHEAD_STEPS; i++) agent.act([0.1])
  assert.ok(task.episodes.isAhead)
  agent.act([0.2])
  for (let i = 0; i < AHEAD_STEPS; i++) assert.equal(step().sees, 0.1)
  agent.act([0.3])
  assert.partialDeepStrictEqual(step(), { over: 'truncated', last: 0.1, sees: 0.3 })
})

test('a learner has one environment of agents, however many there are', () => {
  const task = declared()
  const space = { kind: 'discrete', n: 2 } as const
  assert.throws(() => new AgentVector(2, task.seen.space, space, false, task.episodes.line), {
    code: 'usage',
    message: /^Agents are one environment for their learner, however many there are;/,
  })
})

test('a mask forbids choices while acting and while learning', (context) => {
  const task = declared({ ...SPACES, masked: true })
  const { step, vector } = learnerOf(context, task)
  const agent = new ExternalAgent(task)
  const done = Array.from({ length: 60 }, () => agent.act([0], { mask: [1, 0, 1] }))
  assert.deepEqual([...new Set(done)].sort(), [0, 2])
  agent.end({ observation: [1] })
  agent.act([0])
  step()
  assert.deepEqual([...vector.actionMasks!.observations], [1, 0, 1])
  for (let i = 0; i < 60; i++) step()
  assert.deepEqual([...vector.actionMasks!.observations], [1, 1, 1])
  assert.throws(() => agent.act([0], { mask: [0, 0, 0] }), { code: 'action_mask' })
  assert.throws(() => new ExternalAgent(declared()).act([0], { mask: [1, 0, 1] }), { message: /^This agent was made without masks/ })
})

test('a learner hears of a number as it keeps it, before it is brought to its bounds', (context) => {
  for (const [algorithm, wrappers] of [
    ['ppo', ['rescaleAction']],
    ['sac', []],
  ] as const) {
    const task = declared({ ...SPACES, actionSpace: { kind: 'box', shape: [1], low: 0, high: 10 } })
    const { step } = learnerOf(context, task, algorithm, wrappers)
    const agent = new ExternalAgent(task)
    for (let i = 0; i < 20; i++) {
      const [done] = agent.act([0]) as Float32Array
      const kept = step().does!
      assert.ok(Math.abs(done! - 5 * (Math.min(1, Math.max(-1, kept)) + 1)) < 1e-5, `${algorithm}: ${kept} became ${done}`)
    }
  }
})

test('a file with the spaces of agents is a task, and what is wrong with one is told', async (context) => {
  const folder = await temporaryFolder(context)
  const file = (text: string) => {
    writeFileSync(join(folder, 'agent.json'), text)
    return join(folder, 'agent.json')
  }
  const spaces =
    '"observationSpace": {"kind": "box", "shape": [1], "low": -Infinity, "high": Infinity}, "actionSpace": {"kind": "discrete", "n": 2}'
  const { id, module, seen } = await readAgentFile(file(`{${spaces}, "name": "robot-v1"}`))
  assert.deepEqual([id, seen.space.low[0], seen.space.high[0]], ['program:robot-v1', Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY])
  // Whoever writes the same in a program learns together with it.
  const same = declareAgent({
    observationSpace: { kind: 'box', shape: [1], low: Number.NEGATIVE_INFINITY, high: Infinity },
    actionSpace: { kind: 'discrete', n: 2 },
  })
  assert.equal(module.version, same.module.version)
  for (const [text, why] of [
    ['{', /^The file .*agent\.json cannot serve as the spaces of an agent: .*; write them like \{"observationSpace"/],
    ['[]', /observationSpace must be a space/],
    [`{${spaces.replace('"n": 2', '"n": 0')}}`, /actionSpace\.n must be an integer of at least 1, but it is 0; write/],
  ] as const)
    await assert.rejects(readAgentFile(file(text)), { code: 'environment_module', message: why })
  await assert.rejects(readAgentFile(join(folder, 'none.json')), { code: 'environment_module', message: /no such file/ })
})

/**
 * CPU time until CartPole-v1 is solved: Stable-Baselines3 with rl-zoo3's settings, and Grapevine with its presets, one thread each. Both policies are
 * evaluated in our engine, theirs every 2,048 steps and ours every 256. Evaluations and the start of the process are left out.
 */
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { SUSTAINED_EPISODES, Sustained } from '../../src/sim/compare/sustained.ts'
import { evaluationSeed, NOT_SUSTAINED, trainLearner } from './measures/learner.ts'
import { ask, requirePython } from './python/program.ts'
import type { Result, Run, Study } from './runner/study.ts'

const ENV = 'CartPole-v1'

/** How far our logits may be from PyTorch's for the same weights. */
const LOGIT_TOLERANCE = 1e-4

const HIDDEN = { kind: 'dense', units: 64, activation: 'tanh' } as const
/** The actor of `MlpPolicy`. */
const POLICY: NetworkSpec = {
  input: [4],
  torso: [],
  heads: [{ name: 'logits', size: 2, gain: 0.01, layers: [HIDDEN, HIDDEN] }],
  vectors: [],
}

type ContestRun = Run<'algo' | 'steps' | 'evalEvery' | 'python'> & { readonly threshold: number; readonly isSb3?: true }

interface Export {
  readonly steps: number
  readonly cpuSeconds: number
  /** From the input to the logits; weights [inputs][units]. */
  readonly layers: readonly { readonly weights: readonly (readonly number[])[]; readonly bias: readonly number[] }[]
  readonly probe: { readonly observation: readonly number[]; readonly logits: readonly number[] }
}

export const study: Study<ContestRun> = {
  setup: { threshold: 475, python: 'python3' },
  tasks: { ppo: { algo: 'ppo', steps: 100_000 }, a2c: { algo: 'a2c', steps: 500_000 } },
  sides: { sb3: { isSb3: true, evalEvery: 2_048 }, grapevine: { evalEvery: 256 } },
  seeds: { first: 0, count: 5 },
  figure: { name: 'sustainedCpuSeconds', better: 'lower' },
  measure: async (run) => (run.isSb3 ? theirs(run) : (await trainLearner({ ...run, env: ENV, fastest: true })).result),
}

async function theirs({ algo, seed, steps, evalEvery, threshold, python }: ContestRun): Promise<Result> {
  const program = await requirePython(python, 'vs-sb3/sb3.py')
  const evaluator = new Evaluator(
    wrapVector(makeVectorEnv(ENV, SUSTAINED_EPISODES), []),
    POLICY,
    createWasmEngine({ deterministic: false }),
  )
  const returns = new Sustained(threshold)
  let figures = NOT_SUSTAINED
  for (let index = 1; ; index++) {
    const question = index === 1 ? { algorithm: algo, seed, steps, every: evalEvery } : { go: figures === NOT_SUSTAINED }
    const answer = (await ask(program, question)) as Export | { readonly done: true }
    if ('done' in answer) return { figures }
    const parameters = Float32Array.from(answer.layers.flatMap(({ weights, bias }) => [...weights.flat(), ...bias]))
    if (index === 1) requireSameLogits(parameters, answer.probe)
    const options = { episodes: SUSTAINED_EPISODES, deterministic: false, seed: evaluationSeed(seed, index) }
    if (returns.add(answer.steps, evaluator.evaluate({ parameters, normalisers: [] }, options).mean))
      figures = { sustainedSteps: answer.steps, sustainedCpuSeconds: answer.cpuSeconds }
  }
}

/** Throws unless our network computes the same logits from the same weights. */
function requireSameLogits(parameters: Float32Array, { observation, logits }: Export['probe']): void {
  const network = createWasmEngine({ deterministic: true }).build(POLICY, 1)
  const arena = network.allocate()
  network.write(arena, parameters)
  network.forward(arena, Float32Array.from(observation), 1)
  const ours = network.output('logits')
  const far = logits.findIndex((logit, i) => !(Math.abs(logit - ours[i]!) <= LOGIT_TOLERANCE))
  if (far >= 0) throw new Error(`The weights from Python give the logit ${ours[far]} here and ${logits[far]} there.`)
}

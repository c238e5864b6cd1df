/**
 * What the way to Python costs: steps a second of eight environments that take 100 microseconds a step, through the bridge in one process and in
 * Gymnasium's own loop, in turns; and of PPO on HalfCheetah-v5 with two processes, beside PPO of Stable-Baselines3 with as many epochs where the
 * given Python has it.
 *
 *   npm run bench -- bridge [--python python3] [--rounds 10] [--seconds 1] [--env HalfCheetah-v5] [--learn 20]
 *
 * `--learn`: seconds of each PPO; 0 leaves them out. Prints one JSON object: medians and best rounds. On a machine that has other things to do, many
 * short rounds (--rounds 500 --seconds 0.01) find moments in which both have a core for themselves.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { allocateActions, allocateBuffers } from '../../src/envs/buffers.ts'
import { chooseTask } from '../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { resolveHyperparameters } from '../../src/learn/hyperparameters.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { presetSettings } from '../../test/support/preset-settings.ts'
import { numberOf } from '../usage.ts'
import { startPython } from './python/program.ts'
import { median } from './runner/statistics.ts'

const ENVIRONMENTS = 8
const FOLDER = join(import.meta.dirname, 'bridge')

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      python: { type: 'string', default: 'python3' },
      rounds: { type: 'string', default: '10' },
      seconds: { type: 'string', default: '1' },
      env: { type: 'string', default: 'HalfCheetah-v5' },
      learn: { type: 'string', default: '20' },
    },
  })
  const { python, env } = values
  const stepping = await raw(python, numberOf(values, 'rounds'), numberOf(values, 'seconds'))
  const seconds = numberOf(values, 'learn')
  console.log(JSON.stringify({ stepping, ...(seconds === 0 ? {} : { ppo: await ppo(python, env, seconds) }) }, null, 1))
}

async function raw(python: string, rounds: number, seconds: number) {
  const file = join(FOLDER, 'busy.py')
  const { id } = chooseTask(file, { python })
  const bridged = makeVectorEnv(id, ENVIRONMENTS, { python })
  const out = allocateBuffers(bridged)
  const actions = allocateActions(bridged.actionSpace, ENVIRONMENTS)
  bridged.reset(0, out.observations)
  const own = await startPython(python, file)
  if (own === null) throw new Error(`${python} cannot step environments by itself.`)
  const ours: number[] = []
  const theirs: number[] = []
  for (let round = 0; round <= rounds; round++) {
    own.child.stdin.write(`${seconds}\n`)
    const gymnasium = Number((await own.lines.next()).value)
    const beginMs = performance.now()
    let steps = 0
    while (performance.now() - beginMs < 1_000 * seconds) {
      bridged.step(actions, out)
      steps += ENVIRONMENTS
    }
    // In the first round compilers are at work.
    if (round === 0) continue
    theirs.push(gymnasium)
    ours.push((1_000 * steps) / (performance.now() - beginMs))
  }
  own.child.kill()
  bridged.close()
  const compared = (of: (speeds: readonly number[]) => number) => {
    const [gymnasium, bridge] = [of(theirs), of(ours)]
    return { gymnasium: Math.round(gymnasium), bridge: Math.round(bridge), lost: `${(100 * (1 - bridge / gymnasium)).toFixed(1)} %` }
  }
  return { median: compared(median), best: compared((speeds) => Math.max(...speeds)) }
}

async function ppo(python: string, env: string, seconds: number) {
  const environment = { id: `gym:${env}`, options: { python, processes: 2 } }
  const settings = presetSettings('ppo', environment.id, { environment })
  const learner = await createLearner(settings)
  const { environments, rolloutLength, batchSize, epochs } = resolveHyperparameters('ppo', settings.algorithm.hyperparameters)
  learner.update()
  const before = learner.steps
  const beginMs = performance.now()
  while (performance.now() - beginMs < 1_000 * seconds) learner.update()
  const grapevine = Math.round((1_000 * (learner.steps - before)) / (performance.now() - beginMs))
  learner.dispose()
  const length = Math.ceil((environments * rolloutLength) / ENVIRONMENTS)
  const theirs = await startPython(python, join(FOLDER, 'sb3_ppo.py'), [env, seconds, length, batchSize, epochs].map(String))
  if (theirs === null) return { environment: env, epochs, grapevine, stableBaselines3: 'not installed' }
  const { value } = await theirs.lines.next()
  if (theirs.child.exitCode === null) await once(theirs.child, 'exit')
  return { environment: env, epochs, grapevine, stableBaselines3: Math.round(Number(value)) }
}

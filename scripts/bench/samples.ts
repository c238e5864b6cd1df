/**
 * Counts false warnings of the sample with which peers compare their environments. Each environment's sample is recorded as a run's
 * creator does, and is then played as a joiner does. Nothing differs but the process and, with `--other`, the Python.
 *
 *   --python PYTHON   records the samples; it needs public/requirements.txt and Box2D
 *   --other PYTHON    plays them, for example a Python for Arm under qemu (default: the same)
 *   --tasks A,B       default: the public suite, the MuJoCo and Box2D robots, and the examples
 */

import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { namedSource } from '../../src/envs/identity/source.ts'
import { loadOwnModule } from '../../src/envs/loading/own-module.ts'
import { otherHashSeeds } from '../../src/envs/python/life/spawn-options.ts'
import { coverage, differenceText } from '../../src/envs/rehearsal/sample/compare.ts'
import { foundText } from '../../src/envs/rehearsal/sample/texts.ts'
import { checkSample, recordSample } from '../../src/envs/rehearsal/sample/trials.ts'
import { samplePlayer } from '../../src/platform/node/preflight/sample-thread.ts'
import { messageOf } from '../../src/util/errors.ts'
import { inCheckout } from './measures/command.ts'
import { study as publicSuite } from './public.ts'

const MUJOCO = ['Ant', 'HalfCheetah', 'Hopper', 'Humanoid', 'InvertedDoublePendulum', 'Reacher', 'Walker2d'].map((name) => `${name}-v5`)
const BOX2D = ['BipedalWalker', 'BipedalWalkerHardcore', 'CarRacing', 'LunarLander', 'LunarLanderContinuous'].map((name) => `${name}-v3`)
const EXAMPLES = ['job_shop.py', 'my_env.py', 'prices.py', 'my-env.ts', 'nim.ts']

/** An emulated Python takes many times as long to import a package. */
const START_TIMEOUT_MS = 170_000

export const TASKS: Readonly<Record<string, readonly [env: string, options: object]>> = Object.fromEntries([
  ...Object.keys(publicSuite.tasks!).map((name) => [name, [join(import.meta.dirname, 'public/environments.py'), { name }]]),
  ...[...MUJOCO, ...BOX2D].map((id) => [id, [`gym:${id}`, {}]]),
  ...EXAMPLES.map((file) => [file, [inCheckout(`scripts/examples/${file}`), {}]]),
])

/** The flags with which `start` trains a task. */
export function taskFlags(task: string, python: string): string[] {
  const [env, given] = TASKS[task]!
  const options = { ...given, ...(namedSource(env)!.inPython && { python }) }
  return ['--env', env, ...Object.entries(options).map(([name, value]) => `--set=env.${name}=${value}`)]
}

export async function main(args: string[]): Promise<void> {
  const text = { type: 'string' } as const
  const { values } = parseArgs({ args, options: { python: text, other: text, tasks: text } })
  const { python = 'python3', other = python, tasks = Object.keys(TASKS).join() } = values
  const outcomes: string[] = []
  for (const task of tasks.split(',')) {
    const [outcome, details] = await measure(task, python, other).catch((error) => ['not played', messageOf(error)])
    outcomes.push(outcome)
    console.log(`${task.padEnd(28)} ${outcome.padEnd(12)} ${details}`)
  }
  console.log([...Map.groupBy(outcomes, (outcome) => outcome)].map(([outcome, all]) => `${all.length} ${outcome}`).join(', '))
}

async function measure(task: string, python: string, other: string): Promise<readonly [outcome: string, details: string]> {
  const [env, given] = TASKS[task]!
  const { inPython } = namedSource(env)!
  const optionsWith = (interpreter: string) => ({ ...given, ...(inPython && { python: interpreter, startTimeoutMs: START_TIMEOUT_MS }) })
  const { id, module } = await loadOwnModule(env, optionsWith(python))
  const playerWith = (interpreter: string) => samplePlayer([module], { id, options: optionsWith(interpreter), use: { role: 'check' } })
  const { play, byHashSeed } = await recordSample(playerWith(python), inPython ? otherHashSeeds(1) : [])
  if (byHashSeed !== null) return ['warned', differenceText(byHashSeed, play, 'with one hash seed', 'with another')]
  if (coverage(play) === 'none') return ['not compared', 'it does not repeat itself']
  const found = await checkSample(playerWith(other), play, async () => undefined)
  if (typeof found !== 'string') return ['warned', foundText(found, play, 'in the other Python', 'in the first')]
  const frames = play.episodes.flatMap((episode) => episode.frames).length
  return [found, `${frames} resets and steps, of whose values ${coverage(play)} repeat`]
}

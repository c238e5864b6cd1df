/**
 * `npm run bench -- success [--steps N] [--seed S]`: compares the success rate that `grapevine eval` gives on FetchReach with a count in plain Python
 * over the same episodes. The policy is trained briefly, on the dense reward, so that it succeeds only sometimes. Needs
 * `pip install gymnasium-robotics "mujoco<4"`. Prints JSON; exits with code 1 where the two differ.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { scratchFolder } from '../../test/support/scratch.ts'

const ROOT = join(import.meta.dirname, '../..')
const [ENV, TRAINED_ON] = ['FetchReach-v4', 'FetchReachDense-v4']
/** An evaluation has as many instances as training had, and each plays its share. */
const INSTANCES = 4
const EPISODES = 100
const SET = [`environments=${INSTANCES}`, 'rolloutLength=100', 'epochs=10', 'gamma=0.8', 'learningRate=0.001']

export async function main(args: string[]): Promise<void> {
  const options = { steps: { type: 'string', default: '6000' }, seed: { type: 'string', default: '1' } } as const
  const { steps, seed } = parseArgs({ args, options }).values
  const folder = scratchFolder()
  const policy = join(folder, 'policy.safetensors')
  const run = (program: string, ...words: string[]) =>
    execFileSync(program, words, { encoding: 'utf8', env: { ...process.env, PYTHONPATH: join(ROOT, 'src/python') } })
  const grapevine = (...words: string[]) => run(process.execPath, join(ROOT, 'src/cli/grapevine.cjs'), ...words)
  const flags = ['--until', `steps=${steps}`, '--seed', seed, '--deterministic', '--no-http', ...SET.flatMap((each) => ['--set', each])]
  grapevine('start', '--env', `gym:${TRAINED_ON}`, '--data-dir', folder, ...flags)
  grapevine('export', folder, '--out', policy)
  const how = ['--deterministic', '--episodes', String(EPISODES), '--seed', seed, '--json']
  const ours = JSON.parse(grapevine('eval', policy, '--env', `gym:${ENV}`, ...how))
  const counting = [join(import.meta.dirname, 'success/count.py'), ENV, policy, seed, INSTANCES, EPISODES / INSTANCES]
  const plain = JSON.parse(run('python3', ...counting.map(String)))
  const sameReturns = ours.returns.filter((value: number, i: number) => value === plain.returns[i]).length
  console.log(JSON.stringify({ env: ENV, episodes: EPISODES, successRate: ours.successRate, counted: plain.successes, sameReturns }))
  if (ours.successRate !== plain.successes / EPISODES) process.exitCode = 1
}

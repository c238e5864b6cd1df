/**
 * `npm run bench -- success [--env ID] [--steps N] [--seed S]`: trains briefly on FetchReach (`pip install gymnasium-robotics`), so that the policy
 * succeeds only sometimes, and compares the success rate of `grapevine eval` with a count in plain Python over the same episodes. Prints JSON; exits
 * with code 1 where they differ.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { MAX_EVALUATION_ROWS } from '../../src/learn/limits.ts'
import { scratchFolder } from '../../test/support/scratch.ts'

const ROOT = join(import.meta.dirname, '../..')
const EPISODES = 200

export async function main(args: string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const
  const { env, steps, seed } = parseArgs({ args, options: { env: text('FetchReach-v4'), steps: text('60000'), seed: text('1') } }).values
  const folder = scratchFolder()
  const policy = join(folder, 'policy.safetensors')
  const run = (program: string, ...words: string[]) =>
    execFileSync(program, words, { encoding: 'utf8', env: { ...process.env, PYTHONPATH: join(ROOT, 'src/python') } })
  const grapevine = (...words: string[]) => run(process.execPath, join(ROOT, 'src/cli/grapevine.cjs'), ...words)
  const flags = ['--until', `steps=${steps}`, '--seed', seed, '--set', `environments=${MAX_EVALUATION_ROWS}`, '--no-http']
  grapevine('start', '--env', `gym:${env}`, '--data-dir', folder, ...flags)
  grapevine('export', folder, '--out', policy)
  const ours = JSON.parse(grapevine('eval', policy, '--deterministic', '--episodes', String(EPISODES), '--seed', seed, '--json'))
  const counting = [join(import.meta.dirname, 'success/count.py'), env, policy, seed, MAX_EVALUATION_ROWS, EPISODES / MAX_EVALUATION_ROWS]
  const plain = JSON.parse(run('python3', ...counting.map(String)))
  const sameReturns = ours.returns.filter((value: number, i: number) => Math.abs(value - plain.returns[i]) < 1e-3).length
  console.log(JSON.stringify({ env, episodes: EPISODES, successRate: ours.successRate, counted: plain.successes, sameReturns }))
  if (ours.successRate !== plain.successes / EPISODES) process.exitCode = 1
}

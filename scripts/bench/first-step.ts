/**
 * Times `start` until training's first step, the steps after it, and `envs --check`, for an environment that only looks as if its instances
 * shared state. The sides take turns, and each figure is the median of the seeds. The check runs once.
 *
 *   --sides A,B   the files `cli/grapevine.cjs` of the builds to compare (default: this checkout's)
 *   --seeds N     default: 5
 *   --import S    the seconds that the environment's import takes (default: 0)
 */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { inCheckout } from './measures/command.ts'

const STEPS = 200_000
const ENVIRONMENT = join(import.meta.dirname, 'python/timed_puck.py')

type Figures = Readonly<Record<string, number>>

export async function main(args: string[]): Promise<void> {
  const text = { type: 'string' } as const
  const { values } = parseArgs({ args, options: { sides: text, seeds: text, import: text } })
  const { sides = inCheckout('src/cli/grapevine.cjs'), seeds = '5', import: importSeconds = '0' } = values
  const rounds = Array.from({ length: Number(seeds) }, (_, seed) => sides.split(',').map((side) => measure(side, importSeconds, seed)))
  for (const [i, side] of sides.split(',').entries()) {
    console.log(side)
    for (const name of Object.keys(rounds[0]![i]!)) {
      const sorted = rounds.flatMap((round) => round[i]![name] ?? []).sort((one, other) => one - other)
      const [least, median, most] = [0, sorted.length >> 1, -1].map((at) => sorted.at(at)!.toFixed(2))
      console.log(`  ${name}: ${median} (${least} to ${most})`)
    }
  }
}

function measure(side: string, importSeconds: string, seed: number): Figures {
  const folder = mkdtempSync(join(tmpdir(), 'first-step-'))
  const env = { ...process.env, IMPORT_SECONDS: importSeconds, FIRST_STEPS: join(folder, 'first') }
  const run = (...words: string[]) => execFileSync(process.execPath, [side, ...words, '--json'], { env, encoding: 'utf8', stdio: 'pipe' })
  const seconds = () => Date.now() / 1_000
  try {
    const began = seconds()
    const flags = `--no-http --eval-every 0 --set env.role={role} --seed ${seed} --until steps=${STEPS}`.split(' ')
    const lines = run('start', '--env', ENVIRONMENT, '--data-dir', join(folder, 'run'), ...flags).trim()
    const ended = seconds()
    const first = Number.parseFloat(readFileSync(env.FIRST_STEPS, 'utf8'))
    const { steps, returnMean } = lines
      .split('\n')
      .map((line) => JSON.parse(line))
      .findLast((event) => event.returnMean !== undefined)
    const figures = { 'first step': first - began, 'steps a second': steps / (ended - first), return: returnMean }
    if (seed > 0) return figures
    run('envs', '--check', ENVIRONMENT)
    return { ...figures, check: seconds() - ended }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

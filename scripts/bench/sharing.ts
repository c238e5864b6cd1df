/**
 * Checks that environments whose instances are independent still share a process, and keep their speed. Each task is trained for a few
 * seconds by two builds, which take turns in going first.
 *
 *   --sides OLD,NEW   the files `cli/grapevine.cjs` of the two builds
 *   --python PYTHON   it needs public/requirements.txt and Box2D
 *   --seconds S       default: 3
 *   --tasks A,B       default: those of `samples`
 */

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { TASKS, taskFlags } from './samples.ts'

interface Run {
  readonly speed: number
  readonly mean: number | null
  readonly workers: number
  readonly sharing: string
}

export async function main(args: string[]): Promise<void> {
  const text = { type: 'string' } as const
  const { values } = parseArgs({ args, options: { sides: text, python: text, seconds: text, tasks: text } })
  const { sides = '', python = 'python3', seconds = '3', tasks = Object.keys(TASKS).join() } = values
  const logRatios: number[] = []
  for (const [i, task] of tasks.split(',').entries()) {
    const inTurn = <T>(both: T[]) => (i % 2 === 0 ? both : both.toReversed())
    const [before, now] = inTurn(inTurn(sides.split(',')).map((side) => measure(side, task, python, Number(seconds))))
    if (before && now?.sharing === 'independent') logRatios.push(Math.log(now.speed / before.speed))
    const shown = [before, now].map((run) =>
      run ? `${run.speed.toFixed(0)} steps/s, ${run.workers} workers, return ${run.mean?.toPrecision(3)}` : 'failed',
    )
    console.log(`${task.padEnd(28)} ${now?.sharing.padEnd(12)} ${shown.join(' | ')}`)
  }
  const mean = logRatios.reduce((sum, one) => sum + one, 0) / logRatios.length
  const error = Math.hypot(...logRatios.map((one) => one - mean)) / Math.sqrt(logRatios.length * (logRatios.length - 1))
  console.log(
    `${logRatios.length} independent tasks have ${Math.exp(mean).toFixed(3)} ± ${error.toFixed(3)} of the first side's speed (geometric mean).`,
  )
}

function measure(side: string, task: string, python: string, seconds: number): Run | null {
  const folder = mkdtempSync(join(tmpdir(), 'sharing-'))
  const flags = `--no-http --json --eval-every 0 --seed 1000 --until minutes=${seconds / 60}`.split(' ')
  try {
    const { stdout } = spawnSync(process.execPath, [side, 'start', ...taskFlags(task, python), '--data-dir', folder, ...flags], {
      encoding: 'utf8',
    })
    const events = stdout.match(/^\{.*/gm)?.map((line) => JSON.parse(line)) ?? []
    const [listening, summary] = ['listening', 'summary'].map((name) => events.find(({ event }) => event === name))
    if (!summary?.steps) return null
    const record = readFileSync(join(folder, 'records', readdirSync(join(folder, 'records'))[0]!), 'utf8')
    // A Gymnasium id with a preset is known to be independent, and has no rehearsal.
    const sharing = /"sharing":"(\w+)"/.exec(record)?.[1] ?? 'independent'
    return { speed: summary.steps / summary.seconds, mean: summary.trainingMean, workers: listening.machine.workers, sharing }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

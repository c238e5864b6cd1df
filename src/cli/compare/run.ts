/**
 * Implements `grapevine compare`, which simulates one run (a `Cell`) for each combination of settings and seed. It validates all runs
 * before starting any, simulates those that have no stored result, and stores each result as it arrives. A signal kills the runs in
 * progress, and repeating the command starts them again.
 */

import { availableParallelism } from 'node:os'
import { requireFits } from '../../learn/footprint.ts'
import { compact, duration, mean, plural, terminalSafe } from '../../observe/format.ts'
import { planRun } from '../../peer/joining/create.ts'
import { systemClock } from '../../platform/node/clock.ts'
import { defaultMemoryLimit } from '../../platform/node/memory-watchdog.ts'
import { ownEnvironment } from '../../platform/node/modules/own-environment.ts'
import { readTextFile } from '../../platform/node/text-file.ts'
import { DONE, FAILURE } from '../../session/exit.ts'
import type { Context } from '../../session/io.ts'
import { type GraphNote, graphNote, readPartnerGraph } from '../../session/partner-graph.ts'
import { roomHere } from '../../session/simulation.ts'
import { earlyOptions } from '../../settings/assignments.ts'
import { privateNames, withPlaceholders } from '../../settings/machines/private-flags.ts'
import { wholeNumber } from '../../settings/values.ts'
import { type Cell, type CellResult, measureOf, nameOf, planCell } from '../../sim/compare/cell.ts'
import { panelsOf } from '../../sim/compare/curves.ts'
import { goalLines, goalOf } from '../../sim/compare/goal.ts'
import { type Given, gridOf } from '../../sim/compare/grid.ts'
import { commonTitle, heldAt } from '../../sim/compare/groups.ts'
import { drawPicture } from '../../sim/compare/picture.ts'
import { comparisonCsv, comparisonTable, conclusions, warningLines } from '../../sim/compare/table.ts'
import { requireSwarmFits } from '../../sim/memory.ts'
import type { SimulateSettings } from '../../sim/options.ts'
import { GrapevineError, messageOf, usageError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { commandAsTyped, type Flags } from '../../util/shell/command.ts'
import { OutputFlag } from '../output-flag.ts'
import { Kept } from './kept.ts'
import { runInProcesses } from './processes.ts'
import { sealedCell } from './sealed-cell.ts'
import { baselinesHere } from './task.ts'

const DEFAULT_FILE = 'compare.jsonl'
const DEFAULT_ENVIRONMENT = 'CartPole-v1'
const MAX_JOBS = 1_024

/** Runs the comparison and returns the exit code. */
export async function compare(given: Given, { io }: Pick<Context, 'io'>): Promise<number> {
  const jobs = wholeNumber(given.jobs ?? availableParallelism(), 1, MAX_JOBS)
  if ('fault' in jobs) throw usageError(`--jobs ${jobs.fault}.`)
  const env = String(given.env ?? DEFAULT_ENVIRONMENT)
  const own = await ownEnvironment(env, earlyOptions([given.set], env))
  const hidden = own === null ? [] : privateNames({ ...own.module, id: own.id, options: {} }, earlyOptions([given.set], env))
  const command = commandAsTyped(['compare'], withPlaceholders(given as Flags, hidden))
  const grid = gridOf(await withFiles(given, graphNote(io, { json: given.json === true })), {
    env,
    ...(own === null ? {} : { digest: own.module.version }),
  })
  const { cells, leftOut, threshold } = check(grid, own?.id ?? env)
  const file = String(given.results ?? DEFAULT_FILE)
  for (const flag of ['csv', 'svg'] as const) if (given[flag] !== undefined) await outputOf(flag, given[flag]).check()
  const kept = new Kept<CellResult>(file, (value) => 'cell' in value && 'curve' in value)
  const sealed = (cell: Cell): Cell => sealedCell(cell, hidden)
  const done = new Map(kept.all.map((result) => [nameOf(sealed(result.cell)), { ...result, cell: sealed(result.cell) }]))
  const missing = cells.filter((cell) => !done.has(nameOf(sealed(cell))))
  const say = (line: string) => given.json !== true && io.out.write(`${line}\n`)
  for (const line of leftOut) say(line)
  say(`${plural(cells.length, 'run')}, ${cells.length - missing.length} of them in ${file} already`)
  const leaving = new AbortController()
  const release = io.onLeave(() => leaving.abort())
  const startedAtMs = systemClock.now()
  let made = 0
  let failures = 0
  const take = (plain: CellResult) => {
    const result = { ...plain, cell: sealed(plain.cell) }
    kept.add(result)
    done.set(nameOf(result.cell), result)
    made++
    const leftSeconds = ((systemClock.now() - startedAtMs) / made / 1_000) * (missing.length - made)
    if (given.json === true) io.out.write(`${JSON.stringify({ event: 'result', ...result })}\n`)
    else say(`${made} of ${missing.length}: ${resultLine(result)}${made < missing.length ? `, ${duration(leftSeconds)} left` : ''}`)
  }
  const failed = ({ message }: GrapevineError) => {
    failures++
    io.err.write(`grapevine: ${terminalSafe(message)}\n`)
  }
  try {
    await runInProcesses(missing, jobs.value, { done: take, failed }, leaving.signal)
  } finally {
    release()
  }
  const results = cells.flatMap((cell) => done.get(nameOf(sealed(cell))) ?? [])
  if (results.length < cells.length) say(`${plural(cells.length - results.length, 'run')} to go; the same command resumes them.`)
  const code = failures === 0 ? DONE : FAILURE
  if (results.length === 0) return code
  const solved = given.threshold === undefined ? threshold : Number(given.threshold)
  for (const line of warningLines(results)) io.err.write(`${terminalSafe(line)}\n`)
  const isShown = given.json !== true || given.svg !== undefined
  const unplayed = (error: unknown): null => {
    io.err.write(
      `warning: The threshold may be no better than random or constant actions, which could not be played: ${terminalSafe(messageOf(error))}\n`,
    )
    return null
  }
  const baselines = isShown ? await baselinesHere(cells).catch(unplayed) : null
  const goal = goalOf(results, solved, baselines?.bar, given.threshold !== undefined || cells[0]!.ofSuccess)
  const held = goal.value
  if (given.threshold !== undefined && goal.kind !== 'solved')
    say(
      `\nNot every run of the fewest peers sustained --threshold ${given.threshold}. Give more steps to compare the sides at that return.`,
    )
  const title = commonTitle(results)
  say(`\n${[title, ...goalLines(results, goal, baselines)].join('\n')}\n`)
  // If no run beat the baselines (random and constant actions), use an unreachable threshold, so that no run counts as reaching the goal.
  say(comparisonTable(results.map((result) => heldAt(result, goal.kind === 'none' ? Number.POSITIVE_INFINITY : held))))
  say(`\n${conclusions(results).join('\n')}\n\n${command}`)
  if (given.csv !== undefined) await outputOf('csv', given.csv).write(comparisonCsv(results))
  if (given.svg !== undefined)
    await outputOf('svg', given.svg).write(
      drawPicture({
        title,
        panels: panelsOf(results),
        threshold: Number.isFinite(held) ? held : solved,
        measure: measureOf(results),
        command,
      }),
    )
  say(`The results are in ${[file, given.csv, given.svg].filter(Boolean).join(' and ')}.`)
  return code
}

/**
 * Validates each distinct configuration once. Impossible combinations are left out, unless no run with several peers would remain. A
 * setting that is invalid by itself throws.
 */
function check(grid: readonly Cell[], environment: string) {
  const verdicts = new Map<string, GrapevineError | null>()
  let threshold: number | null = null
  const cells = grid.filter((cell) => {
    const way = JSON.stringify([cell.algo, cell.nodes, cell.flags])
    if (!verdicts.has(way)) {
      const planned = planCell(cell, environment)
      if (Number.isFinite(planned.threshold)) threshold = planned.threshold
      verdicts.set(way, impossible(planned.settings))
    }
    return verdicts.get(way) === null
  })
  const faults = [...new Set([...verdicts.values()].flatMap((fault) => fault?.message ?? []))]
  if (faults.length > 0 && !cells.some(({ nodes }) => nodes > 1)) throw usageError(faults.join('\n'))
  return { cells, leftOut: faults.map((fault) => `left out: ${fault}`), threshold: threshold as number | null }
}

function impossible(settings: SimulateSettings): GrapevineError | null {
  const { peer } = settings
  try {
    requireFits(planRun(peer.run.newRun, seededRandom('comparison'), ''), peer, defaultMemoryLimit())
    requireSwarmFits(settings, roomHere())
    return null
  } catch (error) {
    if (error instanceof GrapevineError && error.code === 'usage') return error
    throw error
  }
}

function resultLine(result: CellResult): string {
  const { cell, sustained, steps, finalReturn } = result
  const end =
    sustained === null ? `${measureOf([result])} ${mean(finalReturn)} after ${compact(steps)}` : `sustained after ${compact(sustained)}`
  return `${plural(cell.nodes, 'peer')}, seed ${cell.seed}: ${end} steps of each`
}

/**
 * Replaces file names by the files' contents. The contents are part of each run's identity, so editing a file invalidates stored results.
 */
async function withFiles(given: Given, note: GraphNote): Promise<Given> {
  const rules = given.partner === undefined ? undefined : String(given.partner).split(',')
  const partner = rules === undefined ? undefined : await Promise.all(rules.map((rule) => readPartnerGraph(rule, note)))
  if (typeof given.scenario !== 'string') return { ...given, partner: partner?.join() }
  const scenario = await readTextFile(given.scenario).catch((error: unknown) => {
    throw usageError(`Cannot read the scenario ${given.scenario}: ${messageOf(error)}.`)
  })
  return { ...given, partner: partner?.join(), scenario }
}

function outputOf(format: 'csv' | 'svg', path: unknown): OutputFlag {
  return new OutputFlag(format === 'csv' ? 'the table' : 'the picture', `--${format}`, String(path))
}

/**
 * The comparison of swarms, which simulates one run (a `Cell`) for each combination of settings and seed. It validates all runs before
 * starting any, simulates those that have no stored result, and stores each result as it arrives.
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { requireFits } from '../../learn/footprint.ts'
import { compact, mean, plural, terminalSafe } from '../../observe/format.ts'
import { planRun } from '../../peer/joining/create.ts'
import { defaultMemoryLimit } from '../../platform/node/memory-watchdog.ts'
import { ownEnvironment } from '../../platform/node/modules/own-environment.ts'
import { readTextFile } from '../../platform/node/text-file.ts'
import { DONE, FAILURE } from '../../session/exit.ts'
import { type GraphNote, graphNote, readPartnerGraph } from '../../session/partner-graph.ts'
import { roomHere } from '../../session/simulation.ts'
import { earlyOptions } from '../../settings/assignments.ts'
import { DEFAULT_ENVIRONMENT } from '../../settings/new-run.ts'
import { type Cell, type CellResult, measureOf, nameOf, planCell } from '../../sim/compare/cell.ts'
import { panelsOf } from '../../sim/compare/curves.ts'
import { goalLines, goalOf } from '../../sim/compare/goal.ts'
import { type Given, gridOf } from '../../sim/compare/grid.ts'
import { commonTitle, distinguishing, heldAt } from '../../sim/compare/groups.ts'
import { drawPicture } from '../../sim/compare/picture.ts'
import { comparisonCsv, comparisonTable, conclusions, warningLines } from '../../sim/compare/table.ts'
import { requireSwarmFits } from '../../sim/memory.ts'
import type { SimulateSettings } from '../../sim/options.ts'
import { GrapevineError, messageOf, usageError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { filesOf, isResult } from './files.ts'
import type { JobRequest } from './job.ts'
import { Kept } from './kept.ts'
import { privacyOf, sealedCell, withoutPrivate } from './sealed-cell.ts'
import { shippingOf } from './shipping.ts'
import { type CellJob, runJobs, slotsOf } from './slots.ts'
import { baselinesHere } from './task.ts'
import type { Voice } from './voice.ts'

/** Runs the comparison and returns the exit code. */
export async function compareSimulated(given: Given, voice: Voice): Promise<number> {
  const { io, say } = voice
  const slots = await slotsOf(given)
  const env = String(given.env ?? DEFAULT_ENVIRONMENT)
  const own = await ownEnvironment(env, earlyOptions([given.set], env))
  const { hidden, command } = privacyOf(given, own)
  const grid = gridOf(await withFiles(given, graphNote(io, { json: given.json === true })), {
    env,
    ...(own === null ? {} : { digest: own.module.version }),
  })
  const { cells, leftOut, threshold } = check(grid, own?.id ?? env)
  const shipping = await shippingOf(cells, given, slots.hosts, io)
  const { file, outputs } = await filesOf(given)
  const kept = new Kept<CellResult>(file, isResult)
  const sealed = (cell: Cell): Cell => sealedCell(cell, hidden)
  const done = new Map(kept.all.map((result) => [nameOf(sealed(result.cell)), { ...result, cell: sealed(result.cell) }]))
  const missing = cells.filter((cell) => !done.has(nameOf(sealed(cell))))
  for (const line of leftOut) say(line)
  say(`${plural(cells.length, 'run')}, ${cells.length - missing.length} of them in ${file} already`)
  const labelOf = labelsOf(cells.map(sealed))
  const folder = await mkdtemp(join(tmpdir(), 'grapevine-compare-'))
  let failures = 0
  const jobs = missing.map(
    (cell, i): CellJob<CellResult> => ({
      ...{ label: labelOf(sealed(cell)), seed: cell.seed, steps: undefined, folder: join(folder, String(i)) },
      request: (place): JobRequest => ({ kind: 'simulate', cell: shipping.placed(cell, place) }),
      answered(plain) {
        const result = { ...plain, cell: sealed(cell) }
        kept.add(result)
        done.set(nameOf(result.cell), result)
        voice.event({ event: 'result', ...result })
        return resultText(result)
      },
      failed(reason) {
        failures++
        return withoutPrivate(reason, { plain: cell, hidden })
      },
    }),
  )
  await runJobs(jobs, { ...slots, folder, task: shipping.task }, voice).finally(() => rm(folder, { recursive: true, force: true }))
  const results = cells.flatMap((cell) => done.get(nameOf(sealed(cell))) ?? [])
  if (results.length < cells.length) say(`${plural(cells.length - results.length, 'run')} to go; the same command resumes them.`)
  const code = failures === 0 && (results.length === cells.length || voice.leaving.aborted) ? DONE : FAILURE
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
  await outputs.csv?.write(comparisonCsv(results))
  await outputs.svg?.write(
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

/** A run's label in progress lines names its algorithm, its number of peers, and the settings that distinguish its group. */
function labelsOf(cells: readonly Cell[]): (cell: Cell) => string {
  const labelOf = distinguishing(cells)
  return (cell) => [...new Set([cell.algo, ...labelOf(cell), plural(cell.nodes, 'peer')])].join(', ')
}

function resultText(result: CellResult): string {
  const { sustained, steps, curve } = result
  const [at = steps, last = null] = curve.at(-1) ?? []
  const end = sustained === null ? `${measureOf([result])} ${mean(last)} after ${compact(at)}` : `sustained after ${compact(sustained)}`
  return `${end} steps of each`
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

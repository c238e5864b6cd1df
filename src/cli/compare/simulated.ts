/**
 * The comparison of swarms, which simulates one run (a `Cell`) for each combination of settings and seed. It validates all runs before
 * starting any, simulates those that have no stored result, and stores each result as it arrives.
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BROKEN_EPISODES } from '../../learn/evaluate/broken.ts'
import { requireFits } from '../../learn/footprint.ts'
import { drawPicture } from '../../observe/comparison/picture.ts'
import { compact, mean, plural, terminalSafe } from '../../observe/format.ts'
import { planRun } from '../../peer/joining/create.ts'
import { defaultMemoryLimit } from '../../platform/node/memory-watchdog.ts'
import { ownEnvironment } from '../../platform/node/preflight/own-environment.ts'
import { readTextFile } from '../../platform/node/text-file.ts'
import { DONE, FAILURE } from '../../session/exit.ts'
import type { Io } from '../../session/io.ts'
import { withStartSettings } from '../../session/launch.ts'
import { type GraphNote, graphNote, readPartnerGraph } from '../../session/partner-graph.ts'
import { roomHere } from '../../session/simulation.ts'
import { hasRemote } from '../../settings/machines/hosts.ts'
import { DEFAULT_ENVIRONMENT } from '../../settings/new-run.ts'
import {
  type Cell,
  type CellResult,
  environmentAssignments,
  environmentKey,
  environmentOptionsOf,
  measureOf,
  nameOf,
  planCell,
} from '../../sim/compare/cell.ts'
import { shownSwarms } from '../../sim/compare/curves.ts'
import { goalLines, goalOf } from '../../sim/compare/goal.ts'
import { type Choice, combinations, type Given, gridOf, learningChoices } from '../../sim/compare/grid.ts'
import { commonTitle, distinguishing, heldAt } from '../../sim/compare/groups.ts'
import { comparisonCsv, comparisonTable, conclusions, warningLines } from '../../sim/compare/table.ts'
import { requireSwarmFits } from '../../sim/memory.ts'
import type { SimulateSettings } from '../../sim/options.ts'
import { GrapevineError, messageOf, usageError } from '../../util/errors.ts'
import { acceptedIn } from '../../util/findings/apply.ts'
import { seededRandom } from '../../util/random.ts'
import { filesOf } from './files.ts'
import { TaskGuard } from './one-task/guard.ts'
import { Tasks } from './one-task/tasks.ts'
import { Results } from './results.ts'
import { commandOf, hiddenIn, numberingNote, type Private, sealedCell, shownCell, withoutPrivate } from './sealed-cell.ts'
import { Shipping, startFlags } from './shipping.ts'
import { type CellJob, runJobs, slotsOf } from './slots.ts'
import { baselinesHere } from './task.ts'
import type { Voice } from './voice.ts'

/** Runs the comparison and returns the exit code. */
export async function compareSimulated(given: Given, voice: Voice): Promise<number> {
  const { io, say } = voice
  const slots = await slotsOf(given)
  const env = String(given.env ?? DEFAULT_ENVIRONMENT)
  const firstChoices = learningChoices(given).map(([name, values]): Choice => [name, values.slice(0, 1)])
  const own = await ownEnvironment(env, environmentOptionsOf({ env, flags: combinations(firstChoices)[0]! }))
  const grid = gridOf(await withFiles(given, graphNote(io, { json: given.json === true })), { env })
  const { cells, leftOut, threshold } = check(grid, own?.id ?? env)
  const shipping = new Shipping(given, slots.hosts)
  const tasks = new Tasks(given, shipping)
  if (own !== null || hasRemote(slots.hosts)) await addTasks(cells, tasks, given, io)
  const { file, outputs } = await filesOf(given)
  const kept = new Results<CellResult>(file)
  const known = await tasks.recognise(cells, (text) => voice.warn(text))
  const runs = cells.map((plain) => {
    const [task, hidden] = [known.of(plain)?.record.id, hiddenIn(plain, known.of(plain)?.named)]
    const shown = shownCell(plain, hidden, given, known.of(cells[0]!)?.record.id ?? env)
    return { plain, hidden, shown, stored: sealedCell({ ...plain, ...(task && { task }) }, hidden) }
  })
  const hidden = runs.flatMap((run) => run.hidden)
  const command = commandOf(given, hidden)
  const done = new Map(kept.usable(given.accept).map((result) => [nameOf(result.cell), result]))
  const missing = runs.filter(({ stored }) => !done.has(nameOf(stored)))
  for (const line of leftOut) say(line)
  say(kept.summary(cells.length, cells.length - missing.length))
  // The baselines play before the runs, because this process uses the environment's files in place.
  const isShown = given.json !== true || given.svg !== undefined
  const baselines = isShown ? await baselinesHere(cells).catch((error: unknown) => unplayed(error, runs, io)) : null
  const labelOf = labelsOf(runs.map(({ shown }) => shown))
  using guard = new TaskGuard(known, shipping, voice)
  const folder = await mkdtemp(join(tmpdir(), 'grapevine-compare-'))
  const broken = acceptedIn(given.accept).includes(BROKEN_EPISODES) ? 'worst' : 'fails'
  let failures = 0
  const jobs = missing.map((run, i): CellJob<CellResult> => {
    const guarded = guard.job(run.plain, (place) => ({ kind: 'simulate', cell: shipping.placed(run.plain, place), broken }))
    return {
      ...{ label: labelOf(run.shown), seed: run.plain.seed, steps: undefined, folder: join(folder, String(i)) },
      ...guarded,
      answered({ warnings, ...figures }) {
        const result = { ...figures, cell: run.stored, ...(warnings && { warnings: warnings.map((text) => withoutPrivate(text, run)) }) }
        done.set(nameOf(run.stored), kept.add(result, { hasDiffered: guarded.hasDiffered(), hasBroken: broken !== 'fails' }))
        voice.event({ event: 'result', ...result })
        return resultText(result)
      },
      failed(reason) {
        failures++
        return withoutPrivate(reason, run)
      },
    }
  })
  await runJobs(jobs, { ...slots, folder, task: guard.task }, voice).finally(() => rm(folder, { recursive: true, force: true }))
  const results = runs.flatMap(({ stored, shown }) => (done.has(nameOf(stored)) ? { ...done.get(nameOf(stored))!, cell: shown } : []))
  if (results.length < cells.length) say(`${plural(cells.length - results.length, 'run')} to go; the same command resumes them.`)
  const code = failures === 0 && (results.length === cells.length || voice.leaving.aborted) ? DONE : FAILURE
  if (results.length === 0) return code
  const solved = given.threshold === undefined ? threshold : Number(given.threshold)
  for (const line of warningLines(results)) io.err.write(`${terminalSafe(line)}\n`)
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
  say(`\n${[conclusions(results), numberingNote(given, hidden) ?? []].flat().join('\n')}\n\n${command}`)
  await outputs.csv?.write(comparisonCsv(results))
  await outputs.svg?.write(drawPicture({ title, ...shownSwarms(results), threshold: Number.isFinite(held) ? held : solved, command }))
  say(`The results are in ${[file, given.csv, given.svg].filter(Boolean).join(' and ')}.`)
  return code
}

/** Loads the environment as `start` does, once for each combination of its arguments, and adds it to `tasks`. */
async function addTasks(cells: readonly Cell[], tasks: Tasks, { include, exclude, accept }: Given, io: Io): Promise<void> {
  const distinct = [...new Map(cells.map((cell) => [environmentKey(cell), cell])).values()]
  const all = distinct.map(({ env, flags }) => startFlags({ env, set: environmentAssignments(flags), include, exclude, accept }))
  await withStartSettings(all, io, (settings, i) => tasks.add(distinct[i]!, settings))
}

function unplayed(error: unknown, runs: readonly Private[], io: Io): null {
  const cause = terminalSafe(runs.reduce(withoutPrivate, messageOf(error)))
  io.err.write(`warning: The threshold may be no better than random or constant actions, which could not be played: ${cause}\n`)
  return null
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

/**
 * The comparison of ordinary runs:
 *
 * 1. Every setting is planned as `start` would plan it, and a wrong one is refused.
 * 2. Each run without a stored result trains on the next free slot. Its data folder comes home, and its result is stored.
 * 3. The settings are ranked, and the best policy of each ranking plays fresh episodes on this machine.
 *
 * A failed run is not stored, so the same command tries it again.
 */

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { indexGroupOf } from '../../daemon/index-claim.ts'
import type { Place } from '../../launch/slots/machines.ts'
import { compact, mean, plural, terminalSafe } from '../../observe/format.ts'
import { acquireLock, type FolderLock } from '../../platform/node/lock.ts'
import { DONE, FAILURE } from '../../session/exit.ts'
import { DEFAULT_ENVIRONMENT } from '../../settings/new-run.ts'
import type { Given } from '../../sim/compare/grid.ts'
import { allowedFresh, plannedSteps, type RunResult, runCellsOf, type Score, type Trained } from '../../sim/compare/ordinary.ts'
import { drawPicture } from '../../sim/compare/picture.ts'
import { rankingsText, runPanels, runsCsv, runWarnings } from '../../sim/compare/ranking-views.ts'
import { bySituation, labelOf, rankingsOf, valuesAmong } from '../../sim/compare/rankings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { listed } from '../../util/listed.ts'
import { filesOf, isResult } from './files.ts'
import { HostCheck } from './host-check.ts'
import type { JobRequest } from './job.ts'
import { Kept } from './kept.ts'
import { identityOf, type PlannedRun, planRuns } from './planned.ts'
import { withoutPrivate } from './sealed-cell.ts'
import { Shipping } from './shipping.ts'
import { type CellJob, runHere, runJobs, type Slots, slotsOf } from './slots.ts'
import type { RunOrder } from './trained.ts'
import type { Voice } from './voice.ts'

/** What the steps of one comparison share. */
interface Comparing {
  readonly runs: readonly PlannedRun[]
  readonly slots: Slots
  readonly voice: Voice
  orderOf(run: PlannedRun, place: Place): RunOrder
  store(run: PlannedRun, result: RunResult): void
}

/** Runs the comparison and returns the exit code. */
export async function compareOrdinary(given: Given, voice: Voice): Promise<number> {
  const cells = runCellsOf(given, String(given.env ?? DEFAULT_ENVIRONMENT))
  const { hosts } = await slotsOf(given)
  const { file, outputs } = await filesOf(given)
  const folder = resolve(`${file.replace(/\.jsonl$/, '')}-runs`)
  const { include, exclude, accept } = given
  const local = { include, exclude, accept, 'index-group': indexGroupOf({ hosts, dataDir: folder }) }
  const shipping = new Shipping(given, hosts)
  const { runs, command } = await planRuns(cells, { given, local, folder, shipping, io: voice.io })
  const kept = new Kept<RunResult>(file, isResult)
  const stored = new Map(kept.all.map((result) => [identityOf(result.cell), result]))
  for (const run of runs) if (existsSync(run.policyFile)) run.result = stored.get(identityOf(run.cell))
  const comparing: Comparing = {
    ...{ runs, slots: { hosts, folder, task: shipping.task }, voice },
    orderOf: ({ plain }, place) => ({
      cell: shipping.placed(plain, place),
      local: place.isCopy ? { ...local, include: shipping.included(plain) } : local,
    }),
    store(run, result) {
      kept.add(result)
      run.result = result
    },
  }
  const lock = await lockRuns(folder)
  voice.say(`${plural(runs.length, 'run')}, ${runs.filter(({ result }) => result).length} of them in ${file} already`)
  const isJudged = await trainMissing(comparing)
    .then(() => judgeBest(comparing))
    .finally(() => lock.release())

  const rankings = rankingsOf(runs)
  const unfinished = runs.filter(({ result, failure }) => result === undefined && failure === undefined).length
  const title = `${runs[0]!.cell.env}, until ${runs[0]!.cell.shared.until}`
  const text = `${terminalSafe(title)}\n\n${rankingsText(rankings)}`
  for (const line of runWarnings(runs)) voice.warn(line)
  if (unfinished < runs.length) voice.say(`\n${text}`)
  if (unfinished > 0) voice.say(`${plural(unfinished, 'run')} to go; the same command resumes them.`)
  await outputs.csv?.write(runsCsv(runs))
  const source = runs.find(({ result }) => result)?.result?.curveOf
  const labels = { x: 'environment steps', y: `mean ${source} return`, band: 'quartiles over seeds' }
  const panels = runPanels(runs, rankings)
  const isDrawn = panels.some(({ curves }) => curves.length > 0)
  if (isDrawn) await outputs.svg?.write(drawPicture({ title, panels, threshold: null, labels, command }))
  else if (outputs.svg) voice.warn(`${given.svg} was not written, because no finished run has a curve.`)
  voice.say(`The results are in ${listed([file, folder, given.csv, isDrawn && given.svg].filter(Boolean).map(String))}.`)
  voice.event({ event: 'comparison', rankings, unfinished, text })
  const isWhole = isJudged && runs.every(({ failure }) => failure === undefined) && (unfinished === 0 || voice.leaving.aborted)
  return isWhole ? DONE : FAILURE
}

function lockRuns(folder: string): Promise<FolderLock> {
  return acquireLock(folder).catch((error: unknown) => {
    if (!(error instanceof GrapevineError && error.code === 'data_dir_in_use')) throw error
    throw usageError(`Another comparison is training its runs in ${folder}; wait for it, or name another file with ${flag('results')}.`)
  })
}

function trainMissing({ runs, slots, voice, orderOf, store }: Comparing): Promise<void> {
  const valuesOf = valuesAmong(runs)
  const check = new HostCheck(voice)
  const jobOf = (run: PlannedRun): CellJob<Trained> => ({
    ...{ label: labelOf(valuesOf(run)), seed: run.cell.seed, steps: plannedSteps(run.cell), folder: run.dataDir },
    request: (place) => ({ kind: 'train', ...orderOf(run, place) }),
    objection: (host) => check.objection(run, host),
    answered(trained, host) {
      const result = { cell: run.cell, host, ...trained, warnings: trained.warnings.map((text) => withoutPrivate(text, run)) }
      store(run, result)
      voice.event({ event: 'result', ...result, dataDir: run.dataDir })
      return `return ${mean(result.score.mean)} after ${compact(result.steps)} steps`
    },
    failed(reason) {
      run.failure = withoutPrivate(reason, run)
      return run.failure
    },
  })
  return runJobs(runs.filter(({ result }) => result === undefined).map(jobOf), slots, voice)
}

/** Lets the best policy of each ranking play fresh episodes, unless it has already. Resolves with false if that failed. */
async function judgeBest({ runs, slots, voice, orderOf, store }: Comparing): Promise<boolean> {
  const situations = bySituation(runs)
  const folder = join(slots.folder, 'judging')
  let hasFailed = false
  for (const [i, { best, situation }] of rankingsOf(runs).entries()) {
    const run = runs.find(({ dataDir }) => dataDir === best?.dataDir)
    if (run === undefined || best!.fresh !== null || voice.leaving.aborted) continue
    const results = situations[i]!.flatMap(({ result }) => result ?? [])
    const allowed = allowedFresh(run.result!, results)
    voice.say(terminalSafe(`The best policy${situation && ` with ${situation}`} plays fresh episodes.`))
    const request = (place: Place): JobRequest => ({ kind: 'judge', dataDir: run.dataDir, allowed, ...orderOf(run, place) })
    const outcome = await runHere<Score>({ folder, request }, slots, voice)
    await rm(folder, { recursive: true, force: true })
    if (outcome !== null && 'answer' in outcome) store(run, { ...run.result!, fresh: outcome.answer })
    if (outcome === null || !('failure' in outcome)) continue
    hasFailed = true
    voice.warn(`The best policy could not play fresh episodes on this machine: ${withoutPrivate(outcome.failure, run)}`)
  }
  return !hasFailed
}

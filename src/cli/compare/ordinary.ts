/**
 * The comparison of ordinary runs:
 *
 * 1. Every setting is planned as `start` would plan it, and a wrong one is refused.
 * 2. Each run without a stored result for the same task (one-task/) trains on the next free slot. Its data folder comes home, and its result is stored.
 * 3. The settings are ranked, and the best policy of each ranking plays fresh episodes on this machine, as do the rivals of a winner.
 *
 * A failed run is not stored, so the same command tries it again.
 */

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { indexGroupOf } from '../../daemon/index-claim.ts'
import type { Place } from '../../launch/slots/machines.ts'
import { drawPicture } from '../../observe/comparison/picture.ts'
import { compact, mean, plural, terminalSafe } from '../../observe/format.ts'
import { acquireLock, type FolderLock } from '../../platform/node/lock.ts'
import { DONE, FAILURE } from '../../session/exit.ts'
import { DEFAULT_ENVIRONMENT } from '../../settings/new-run.ts'
import type { Given } from '../../sim/compare/grid.ts'
import { plannedSteps, type RunResult, runCellsOf, type Scored, type Trained } from '../../sim/compare/ordinary.ts'
import { rankingsText, runsCsv, runWarnings, shownRuns } from '../../sim/compare/ranking-views.ts'
import { freshPlayers, labelOf, rankingsOf, valuesAmong } from '../../sim/compare/rankings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { listed } from '../../util/listed.ts'
import { filesOf, runsFolderOf } from './files.ts'
import { TaskGuard } from './one-task/guard.ts'
import { Tasks } from './one-task/tasks.ts'
import { identityOf, type PlannedRun, planRuns } from './planned.ts'
import { Results } from './results.ts'
import { commandOf, numberingNote, withoutPrivate } from './sealed-cell.ts'
import { Shipping } from './shipping.ts'
import { type CellJob, runHere, runJobs, type Slots, slotsOf } from './slots.ts'
import { comparisonKeeper } from './stored-comparison.ts'
import type { JudgingOrder, RunOrder } from './trained.ts'
import type { Voice } from './voice.ts'

/** What the steps of one comparison share. */
interface Comparing {
  readonly runs: readonly PlannedRun[]
  readonly slots: Slots
  readonly voice: Voice
  readonly guard: TaskGuard
  orderOf(run: PlannedRun, place: Place): RunOrder
  store(run: PlannedRun, result: RunResult, hasDiffered: boolean): void
}

/** Runs the comparison and returns the exit code. */
export async function compareOrdinary(given: Given, voice: Voice): Promise<number> {
  const cells = runCellsOf(given, String(given.env ?? DEFAULT_ENVIRONMENT))
  const { hosts } = await slotsOf(given)
  const { file, outputs } = await filesOf(given)
  const folder = runsFolderOf(given)
  const { include, exclude, accept } = given
  const local = { include, exclude, accept, 'index-group': indexGroupOf({ hosts, dataDir: folder }) }
  const shipping = new Shipping(given, hosts)
  const tasks = new Tasks(given, shipping)
  const runsOf = await planRuns(cells, { given, local, folder, tasks, io: voice.io })
  const results = new Results<RunResult>(file)
  await using locked = new AsyncDisposableStack()
  locked.adopt(await lockRuns(folder), (lock) => lock.release())
  const known = await tasks.recognise(cells, (text) => voice.warn(text))
  const runs = runsOf(known)
  const stored = new Map(results.usable(accept).map((result) => [identityOf(result.cell), result]))
  for (const run of runs) if (existsSync(run.policyFile)) run.result = stored.get(identityOf(run.stored))
  const guard = locked.use(new TaskGuard(known, shipping, voice))
  const title = `${runs[0]!.cell.env}, until ${runs[0]!.cell.shared.until}`
  const keep = await comparisonKeeper(folder, title, runs)
  const comparing: Comparing = {
    ...{ runs, slots: { hosts, folder, task: guard.task }, voice, guard },
    orderOf: ({ plain }, place) => ({
      cell: shipping.placed(plain, place),
      local: place.isCopy ? { ...local, include: shipping.included(plain) } : local,
    }),
    store(run, result, hasDiffered) {
      run.result = results.add(result, { hasDiffered, hasBroken: Boolean(result.score.hasBroken ?? result.fresh?.hasBroken) })
      // The last write, which is awaited, reports a failure.
      keep().catch(() => undefined)
    },
  }
  voice.say(results.summary(runs.length, runs.filter(({ result }) => result).length))
  const untrained = runs.filter(({ result }) => result === undefined)
  await scoreAgain(comparing)
  await train(untrained, comparing)
  const isJudged = await playFresh(comparing)
  await keep()
  await locked.disposeAsync()

  const hidden = runs.flatMap((run) => run.hidden)
  const rankings = rankingsOf(runs)
  const unfinished = runs.filter(({ result, failure }) => result === undefined && failure === undefined).length
  const text = [terminalSafe(title), rankingsText(rankings), numberingNote(given, hidden) ?? []].flat().join('\n\n')
  for (const line of runWarnings(runs)) voice.warn(line)
  if (unfinished < runs.length) voice.say(`\n${text}`)
  if (unfinished > 0) voice.say(`${plural(unfinished, 'run')} to go; the same command resumes them.`)
  await outputs.csv?.write(runsCsv(runs))
  const source = runs.find(({ result }) => result)?.result?.curveOf
  const labels = { x: 'environment steps', y: `mean ${source} return` }
  const isDrawn = source !== undefined
  if (isDrawn)
    await outputs.svg?.write(
      drawPicture({ title, ...shownRuns(runs), labels, hasTraining: source === 'training', command: commandOf(given, hidden) }),
    )
  else if (outputs.svg) voice.warn(`${given.svg} was not written, because no run has finished.`)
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

function train(untrained: readonly PlannedRun[], { runs, slots, voice, guard, orderOf, store }: Comparing): Promise<void> {
  const valuesOf = valuesAmong(runs)
  const jobOf = (run: PlannedRun): CellJob<Trained> => {
    const guarded = guard.job(run.plain, (place) => ({ kind: 'train', ...orderOf(run, place) }))
    return {
      ...{ label: labelOf(valuesOf(run)), seed: run.cell.seed, steps: plannedSteps(run.cell), folder: run.dataDir },
      ...guarded,
      answered(trained, host) {
        const result = { cell: run.stored, host, ...trained, warnings: trained.warnings.map((text) => withoutPrivate(text, run)) }
        store(run, result, guarded.hasDiffered())
        voice.event({ event: 'result', ...result, dataDir: run.dataDir })
        return `return ${mean(result.score.mean)} after ${compact(result.steps)} steps`
      },
      failed(reason) {
        run.failure = withoutPrivate(reason, run)
        return run.failure
      },
    }
  }
  return runJobs(untrained.map(jobOf), slots, voice)
}

/** Gives a new score to each stored run that was scored with another `--episodes`. Until then, such a run has no result. */
async function scoreAgain(comparing: Comparing): Promise<void> {
  const stale = comparing.runs.filter(({ result, cell }) => result !== undefined && result.cell.episodes !== cell.episodes)
  if (stale.length === 0) return
  comparing.voice.say(`${plural(stale.length, 'stored run')} will be scored again, because ${flag('episodes')} has changed.`)
  const plays = stale.map((run): Play => {
    const { fresh: _, ...trained } = run.result!
    run.result = undefined
    return {
      ...{ run, how: { use: 'score', episodes: run.cell.episodes, length: trained.length } },
      resultWith: (score) => ({ ...trained, cell: run.stored, score }),
      failed(reason) {
        run.failure = reason
      },
    }
  })
  await playHere(plays, comparing)
}

/** Lets the runs of `freshPlayers` play fresh episodes, unless they have already. Resolves with false if that failed. */
async function playFresh(comparing: Comparing): Promise<boolean> {
  const { runs, voice, guard } = comparing
  const valuesOf = valuesAmong(runs)
  const playOf = (run: PlannedRun, { episodes }: Scored): Play => ({
    ...{ run, how: { use: 'fresh', episodes, length: run.result!.length } },
    resultWith: (fresh) => ({ ...run.result!, fresh }),
    failed(reason) {
      run.failsOnFresh = true
      voice.warn(`The policy of ${labelOf(valuesOf(run))}, seed ${run.cell.seed} could not play fresh episodes on this machine: ${reason}`)
    },
  })
  const plays = freshPlayers(runs).flatMap((players) =>
    players.filter(({ result }) => result!.fresh === undefined).map((run) => playOf(run, players[0]!.result!.score)),
  )
  if (plays.length === 0 || voice.leaving.aborted) return true
  if (guard.hasStoppedHere) return false
  voice.say(plays.length === 1 ? 'One policy plays fresh episodes.' : `${plays.length} policies play fresh episodes.`)
  await playHere(plays, comparing)
  return voice.leaving.aborted || plays.every(({ run }) => run.result!.fresh !== undefined)
}

/** Further episodes for the policy of a finished run. */
interface Play {
  readonly run: PlannedRun
  readonly how: Pick<JudgingOrder, 'use' | 'episodes' | 'length'>
  resultWith(score: Scored): RunResult
  failed(reason: string): void
}

async function playHere(plays: readonly Play[], { slots, voice, guard, orderOf, store }: Comparing): Promise<void> {
  const folder = join(slots.folder, 'judging')
  const jobs = plays.map(({ run, how, ...play }, i) => ({
    ...{ run, ...play, folder: join(folder, String(i)) },
    ...guard.job(run.plain, (place) => ({ kind: 'judge', dataDir: run.dataDir, ...how, ...orderOf(run, place) })),
  }))
  await runHere<(typeof jobs)[number], Scored>(jobs, slots, voice, ({ run, resultWith, failed, hasDiffered }, outcome) =>
    'answer' in outcome ? store(run, resultWith(outcome.answer), hasDiffered()) : failed(withoutPrivate(outcome.failure, run)),
  )
  await rm(folder, { recursive: true, force: true })
}

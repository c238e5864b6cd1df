/** Finds the run in the data folder that a call of `train` continues, and checks that the call's settings match that run. */

import { isDeepStrictEqual } from 'node:util'
import { MAX_ROWS_OPTION, maxRowsIn } from '../../envs/contract/options/max-rows.ts'
import { schedulePosition } from '../../learn/maths/schedules.ts'
import { GIVEN_HORIZON_FIELD, savedRunMs, savedScheduleSteps } from '../../learn/state.ts'
import { count } from '../../observe/format.ts'
import { planRun } from '../../peer/joining/create.ts'
import { runFlagsOf } from '../../peer/joining/stored-run.ts'
import { type Compared, learningSettings } from '../../peer/joining/unused-settings.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { fewestDifferences } from '../../settings/alternatives.ts'
import { underOurNames } from '../../settings/hyperparameters.ts'
import { readJoinWords } from '../../settings/join-words.ts'
import { successorCommand } from '../../settings/machines/successor.ts'
import type { NewRun } from '../../settings/new-run.ts'
import { TASK_ASSIGNMENTS } from '../../settings/readers.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { loadLedger, othersSteps } from '../../store/ledger.ts'
import { keyword, keywordName } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { decodeManifest, type Manifest, requireOwn } from '../../wire/manifest.ts'
import type { Continued, TrainRequest } from './request.ts'

/** The run to continue, or null if the call creates a new run or joins another run. Throws `bad_checkpoint`. */
export async function continuedRun({ dataDir, join, keywords }: TrainRequest): Promise<Continued | null> {
  if ((keywords.init_from ?? keywords.initFrom) != null) return null
  const stored = await loadCheckpoint(folderStorage(dataDir), dataDir).catch((error: unknown) => {
    if (error instanceof GrapevineError && (error.code === 'no_checkpoint' || join !== null)) return null
    throw error
  })
  if (stored === null || (join !== null && readJoinWords(join).runId !== stored.facts.run)) return null
  const manifest = requireOwn(decodeManifest(stored.manifestBytes))
  const { run, peer, steps } = stored.facts
  const heard = steps + othersSteps((await loadLedger(folderStorage(dataDir), run)).ledger, peer)
  const { horizonCounts, horizonSeconds } = manifest.algorithm
  const followsBudget = join === null && (horizonCounts ?? horizonSeconds) !== undefined && !(GIVEN_HORIZON_FIELD in stored.state)
  const runFlags = await runFlagsOf(run, manifest, folderStorage(dataDir))
  return {
    manifest,
    runFlags,
    steps,
    totalSteps: Math.max(heard, savedScheduleSteps(stored.state)),
    runMs: savedRunMs(stored.state),
    followsBudget,
  }
}

/** A warning if the learning rate has reached its final value, and this call's budget does not extend the schedule. Otherwise null. */
export function endedSchedule({ manifest: { algorithm }, steps, totalSteps, runMs = 0, followsBudget }: Continued): string | null {
  if (followsBudget) return null
  const { learningRate, finalLearningRate = learningRate } = algorithm.hyperparameters
  const { horizonSteps, horizonCounts, horizonSeconds } = algorithm
  const isTimeUp = horizonSeconds !== undefined && Math.round(runMs / 1_000) >= horizonSeconds
  const isOver = isTimeUp || schedulePosition(algorithm, horizonCounts === 'total' ? totalSteps : steps, 0) >= horizonSteps
  if (!isOver || Number(finalLearningRate) >= Number(learningRate)) return null
  const when = isTimeUp ? `in ${count(horizonSeconds)} s` : `by step ${count(horizonSteps)}`
  return `This run's learning rate fell from ${learningRate} to ${finalLearningRate} ${when}, and stays there. Only the run's creator moves the horizon, and never one that was given; ${keyword('init_from')} begins a new schedule with what was learned.`
}

/**
 * Throws `usage` if the call's settings for learning differ from those of the stored run. The call resumes the run with `--continue`,
 * which only warns of such settings.
 */
export function requireSameRun({ manifest, runFlags = {} }: Continued, newRun: NewRun, settings: PeerSettings): void {
  const differences = fewestDifferences(newRun, manifest.algorithm.id, (described) => differencesOf(manifest, described, settings))
  if (differences.length === 0) return
  // The run's settings may not suit another environment or algorithm.
  const isSimilar = manifest.environment.id === newRun.environment && manifest.algorithm.id === newRun.algorithm
  const keywords = isSimilar
    ? `\`${successorCommand({ ...settings, runFlags }, manifest, settings.dataDir!)}\``
    : keyword('init_from', settings.dataDir)
  const message = `The run in ${settings.dataDir} cannot be continued with other settings: ${differences.join(', and ')}. Give another ${keywordName('data_dir')}; with ${keywords} the new run begins with what this one learned.`
  throw new GrapevineError('usage', 'local', message)
}

function differencesOf(manifest: Manifest, newRun: NewRun, settings: PeerSettings): string[] {
  const { environment, algorithm } = manifest
  const differing = (pairs: readonly Compared[]) =>
    pairs.filter(([, there, here]) => there !== here).map(([name, there, here]) => `${name} is ${there} there and ${here} here`)
  const causes = differing([
    ['the environment', environment.id, newRun.environment],
    ['algo', algorithm.id, newRun.algorithm],
  ])
  if (causes.length > 0) return causes
  const values = differing(learningSettings(manifest, newRun, settings).map(([name, there, here]) => [keywordName(name), there, here]))
  const given = underOurNames(algorithm.id, newRun.asked.sets, undefined, algorithm.hyperparameters)
  if (!TASK_ASSIGNMENTS.some((name) => name in given)) return values
  const maxRows = maxRowsIn(environment.options)
  // Settings that the call leaves open take their stored values, not today's defaults.
  const environmentOptions = { ...newRun.environmentOptions, ...(maxRows && { [MAX_ROWS_OPTION]: maxRows }) }
  const planned = planRun(
    { ...newRun, environmentOptions, source: manifest },
    seededRandom(0, 'nonce'),
    manifest.averaging.partner,
    settings,
  )
  const [here, there] = [planned, manifest].map(({ network, wrappers }) => JSON.parse(JSON.stringify([network, wrappers])))
  return isDeepStrictEqual(here, there) ? values : [...values, 'the network or its wrappers differ']
}

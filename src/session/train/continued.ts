/** Finds the run in the data folder that a call of `train` continues, and checks that the call's settings match that run. */

import { isDeepStrictEqual } from 'node:util'
import { MAX_ROWS_OPTION, maxRowsIn } from '../../envs/max-rows.ts'
import { DEFAULT_OPPONENT } from '../../learn/evaluate/opponents.ts'
import { resolveHyperparameters } from '../../learn/hyperparameters.ts'
import { schedulePosition } from '../../learn/maths/schedules.ts'
import { GIVEN_HORIZON_FIELD, savedRunMs, savedScheduleSteps } from '../../learn/state.ts'
import { count } from '../../observe/format.ts'
import { planRun } from '../../peer/joining/create.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { SearchSpace } from '../../ports/search-space.ts'
import { fewestDifferences } from '../../settings/alternatives.ts'
import { underOurNames } from '../../settings/hyperparameters.ts'
import { readJoinWords } from '../../settings/join-words.ts'
import type { NewRun } from '../../settings/new-run.ts'
import { TASK_ASSIGNMENTS } from '../../settings/readers.ts'
import { spaceText } from '../../settings/search/read.ts'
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
  return { manifest, steps, totalSteps: Math.max(heard, savedScheduleSteps(stored.state)), runMs: savedRunMs(stored.state), followsBudget }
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
 * Throws `usage` if the call's settings differ from those of the stored run. The call resumes the run with `--continue`, which would
 * silently ignore such settings.
 */
export function requireSameRun({ manifest }: Continued, newRun: NewRun, settings: PeerSettings): void {
  const differences = fewestDifferences(newRun, manifest.algorithm.id, (described) => differencesOf(manifest, described, settings))
  if (differences.length === 0) return
  const message = `The run in ${settings.dataDir} cannot be continued with other settings: ${differences.join(', and ')}. Give another ${keywordName('data_dir')}; with ${keyword('init_from', settings.dataDir)} the new run begins with what this one learned.`
  throw new GrapevineError('usage', 'local', message)
}

function searchText(space: SearchSpace | undefined): string {
  return space === undefined ? 'off' : spaceText(space)
}

function differencesOf(manifest: Manifest, newRun: NewRun, settings: PeerSettings): string[] {
  const { environment, algorithm, seed } = manifest
  const differing = (pairs: readonly (readonly [string, unknown, unknown])[]) =>
    pairs.filter(([, there, here]) => there !== here).map(([name, there, here]) => `${name} is ${there} there and ${here} here`)
  const causes = differing([
    ['the environment', environment.id, newRun.environment],
    ['algo', algorithm.id, newRun.algorithm],
  ])
  if (causes.length > 0) return causes
  const { opponent = DEFAULT_OPPONENT } = environment
  const { horizonSteps, horizonCounts = manifest.search === undefined ? 'not set' : 'peer' } = algorithm
  const theirs: Readonly<Record<string, unknown>> = {
    ...resolveHyperparameters(algorithm.id, algorithm.hyperparameters),
    horizonSteps,
    horizonCounts,
    horizonSeconds: algorithm.horizonSeconds ?? 'not set',
    horizonOpen: algorithm.horizonOpen ?? false,
    opponent,
  }
  const given = Object.entries(underOurNames(algorithm.id, newRun.asked.sets, undefined, algorithm.hyperparameters))
  const { asked } = newRun
  // The default ranges of a hyperparameter search depend on settings that a later call need not repeat, so `search=True` matches any stored
  // space.
  const isAsStored = asked.given.search === undefined || (asked.given.search === true && manifest.search !== undefined)
  const maxRows = maxRowsIn(environment.options)
  const values = differing([
    ['search', searchText(manifest.search), searchText(isAsStored ? manifest.search : newRun.search)],
    [keywordName('max_rows'), maxRows ?? 'not set', settings.environmentOptions[MAX_ROWS_OPTION] ?? maxRows ?? 'not set'],
    ['seed', seed, asked.given.seed === undefined ? seed : newRun.seed],
    ...given.filter(([name]) => Object.hasOwn(theirs, name)).map(([name, value]) => [keywordName(name), theirs[name], value] as const),
  ])
  if (!given.some(([name]) => TASK_ASSIGNMENTS.includes(name))) return values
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

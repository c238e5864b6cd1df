/** Trains one ordinary run of a comparison in this process, through the code of `grapevine start`, and scores its policy. */

import { join } from 'node:path'
import { IndexClaim } from '../../daemon/index-claim.ts'
import { earlyNumbered } from '../../daemon/peer-indices.ts'
import { runPolicy, storeLastScore } from '../../daemon/results/run-policy.ts'
import { usualPolicy } from '../../daemon/results/usual-policy.ts'
import { recordIn } from '../../launch/host/recorded.ts'
import { BROKEN_EPISODES } from '../../learn/evaluate/broken.ts'
import type { PeerEvent } from '../../observe/events.ts'
import { RunRecord } from '../../observe/reports/run-record.ts'
import { scoreOf } from '../../peer/evaluating/baselines.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { engineFor } from '../../saved/evaluate-policy.ts'
import { exportPolicy } from '../../saved/export-policy.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import { loadSavedPolicy, type SavedPolicy, withArgumentsIn } from '../../saved/saved-policy.ts'
import { DONE, UNSOLVED } from '../../session/exit.ts'
import type { PeerFlags } from '../../session/flags.ts'
import type { Context, Io } from '../../session/io.ts'
import { launch } from '../../session/launch.ts'
import { hinted, reportedPlay, warningsTo } from '../../session/results/hints.ts'
import type { CreateDaemon } from '../../session/run-daemon.ts'
import { earlyAssignments, earlyOptions, typedOptions } from '../../settings/assignments.ts'
import { asksForSearch } from '../../settings/search/read.ts'
import { assignmentsOf, environmentAssignments } from '../../sim/compare/cell.ts'
import { SCORE_TIME } from '../../sim/compare/limits.ts'
import type { RunCell, Scored, Trained } from '../../sim/compare/ordinary.ts'
import { markSampling } from '../../store/mark-sampling.ts'
import { GrapevineError } from '../../util/errors.ts'
import { acceptedIn } from '../../util/findings/apply.ts'
import { systemClock } from '../../util/system-clock.ts'
import { POLICY_FILE } from '../limits.ts'
import { environmentChoice } from '../policies/saved.ts'
import { type Player, planScore, scored } from './scoring.ts'
import { startFlags } from './shipping.ts'

export interface RunOrder {
  readonly cell: RunCell
  /** The flags of `start` that do not change what is learned, such as `accept`. */
  readonly local: PeerFlags['settings']
}

export interface JudgingOrder extends RunOrder {
  readonly dataDir: string
  readonly use: 'score' | 'fresh'
  /** Undefined for the number that a new run would get. */
  readonly episodes: number | undefined
  /** The expected steps of an episode. */
  readonly length: number
}

/** The command `start` of a run. */
export function flagsOfRun({ cell: { env, seed, flags, shared }, local }: RunOrder): PeerFlags {
  const named = Object.entries(flags).filter(([name]) => !name.startsWith('set.'))
  return startFlags({ env, seed, ...Object.fromEntries(named), set: assignmentsOf(flags), ...shared, ...local, 'no-http': true })
}

/** Trains the run in `folder`. Resolves with null if it was stopped before its end. Throws if it fails. */
export async function trained(order: RunOrder, folder: string, context: Context): Promise<Trained | null> {
  const { cell } = order
  const beganMs = systemClock.now()
  const events = await train({ ...order, local: { ...order.local, 'data-dir': folder } }, context)
  const stopped = events.find((event) => event.event === 'stopped')
  if (stopped === undefined || !/^(solved|success|reached |plateau)/.test(stopped.reason)) return null
  const { steps } = stopped
  const allowedMs = Math.max(SCORE_TIME.leastMs, SCORE_TIME.share * (systemClock.now() - beganMs))
  const record = RunRecord.decode(await recordIn(folder))
  const length = record.curves.points.at(-1)?.statistics['rollout/ep_len_mean'] ?? steps
  const choice = { options: typedOptions(earlyAssignments([assignmentsOf(cell.flags)])) }
  const { score, warnings } = await withIndices(order, context.io, async () => {
    const request = { path: folder, choice, fetchHosts: undefined, warn: warningsTo(context.io.err) }
    // Without evaluations, choosing an earlier policy would take further episodes, so the run's result is its last policy.
    const isLast = cell.shared['eval-every'] === '0' && !asksForSearch(cell.flags.search)
    const policy = await hinted(() => (isLast ? runPolicy('self', request) : usualPolicy(request)))
    const player = await playerOf(policy, choice, { ...order, length }, context.io)
    const { episodes, needsSampling } = await hinted(() => planScore(player, allowedMs, systemClock))
    const { outcomes, ...result } = await hinted(async () =>
      scored(player, 'score', { episodes: cell.episodes ?? episodes, needsSampling }),
    )
    const facts = { ...policy.facts, ...(needsSampling && { needsSampling }) }
    await hinted(() => exportPolicy({ ...policy, facts }, 'safetensors', join(folder, POLICY_FILE), { engine: null, played: null }))
    if (isLast && needsSampling) await markSampling(folderStorage(folder), folder)
    // The run itself has only a training return, which `runs` and `report` would show in place of this score.
    if (isLast) await storeLastScore(folder, scoreOf(outcomes))
    return result
  })
  const ofTraining = events.flatMap((event) => (event.event === 'warning' ? [[event.code, event.message] as const] : []))
  return { steps, ...curveIn(record), score, length, warnings: [...new Map(ofTraining).values(), ...warnings] }
}

/** A further score of a finished run's policy, which acts as it did for its first score. */
export function judged(order: JudgingOrder, io: Io): Promise<Scored> {
  const { cell, dataDir, use } = order
  const { env, flags } = cell
  return withIndices(order, io, async () => {
    const choice = await environmentChoice(env, environmentAssignments(flags), io.err)
    const policy = await withArgumentsIn(dataDir, await hinted(() => loadSavedPolicy(join(dataDir, POLICY_FILE), choice)))
    const player = await playerOf(policy, choice, order, io)
    const episodes = order.episodes ?? (await hinted(() => planScore(player, SCORE_TIME.leastMs, systemClock))).episodes
    return (await hinted(async () => scored(player, use, { episodes, needsSampling: policy.facts.needsSampling === true }))).score
  })
}

/** Runs `start`, and resolves with its warnings and its end. */
async function train(order: RunOrder, context: Context): Promise<PeerEvent[]> {
  const events: PeerEvent[] = []
  // Until a daemon exists, only checks of the environment run, and nothing needs to be saved.
  const releaseEarlyExit = context.io.onLeave(() => context.io.exit(DONE))
  const around =
    (create: CreateDaemon): CreateDaemon =>
    (settings, overrides) => {
      // A slot is not held for an environment that keeps failing.
      const daemon = create({ ...settings, endsAtOutage: true }, overrides)
      queueMicrotask(releaseEarlyExit)
      daemon.on((event) => ['warning', 'error', 'stopped'].includes(event.event) && events.push(event))
      return daemon
    }
  const code = await launch('start', flagsOfRun(order), { ...context, around }).finally(releaseEarlyExit)
  if (code === DONE || code === UNSOLVED) return events
  const error = events.find((event) => event.event === 'error')
  throw new GrapevineError('comparison', 'local', (error?.message ?? `The run exited with code ${code}.`).replaceAll('\n', ' '))
}

/** Runs `work` on numbers of `{index}` that no other run of the comparison uses on this machine. */
async function withIndices<T>({ cell, local }: RunOrder, io: Io, work: () => Promise<T>): Promise<T> {
  const sets = [assignmentsOf(cell.flags)]
  const claim = new IndexClaim()
  await claim.forChecks(earlyNumbered(local, sets, earlyOptions(sets, cell.env), io.env))
  return work().finally(() => claim.release())
}

async function playerOf(
  saved: SavedPolicy,
  choice: EnvironmentChoice,
  { cell, local, length }: RunOrder & Pick<Player, 'length'>,
  io: Io,
): Promise<Player> {
  const { played: policy } = await reportedPlay(saved, { ...choice, needsArguments: true }, io.err)
  const acceptsBroken = acceptedIn(local.accept).includes(BROKEN_EPISODES)
  return { seed: cell.seed, length, acceptsBroken, policy, engine: await engineFor(policy.facts) }
}

function curveIn({ evaluations, returns, curves }: RunRecord): Pick<Trained, 'curve' | 'curveOf'> {
  const evaluated = evaluations.points.flatMap(({ event }) =>
    event.deterministic === null ? [] : [[event.steps, event.deterministic] as const],
  )
  if (evaluated.length > 0) return { curve: evaluated, curveOf: 'evaluation' }
  const points = [...returns.points, ...curves.points].flatMap(({ steps, returnMean }) =>
    returnMean === null ? [] : [[steps, returnMean] as const],
  )
  return { curve: [...new Map(points)].sort(([a], [b]) => a - b), curveOf: 'training' }
}

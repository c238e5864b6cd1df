/** Trains one ordinary run of a comparison in this process, through the code of `grapevine start`, and scores its policy. */

import { join } from 'node:path'
import { IndexClaim } from '../../daemon/index-claim.ts'
import { earlyNumbered } from '../../daemon/peer-indices.ts'
import { runPolicy, storeLastScore } from '../../daemon/results/run-policy.ts'
import { usualPolicy } from '../../daemon/results/usual-policy.ts'
import { recordIn } from '../../launch/host/recorded.ts'
import { instancesWithin } from '../../learn/collect/instances.ts'
import { MAX_EVALUATION_ROWS } from '../../learn/limits.ts'
import type { PeerEvent } from '../../observe/events.ts'
import { RunRecord } from '../../observe/reports/run-record.ts'
import { scoreOf } from '../../peer/evaluating/baselines.ts'
import { CUT } from '../../peer/evaluating/limits.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import { engineFor, evaluatePolicy, type PolicyPlay } from '../../saved/evaluate-policy.ts'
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
import { EVALUATION_SHARES } from '../../sim/compare/limits.ts'
import {
  type Allowed,
  episodeSeed,
  episodesWithin,
  type RunCell,
  type Score,
  stepsPlayed,
  type Trained,
} from '../../sim/compare/ordinary.ts'
import { GrapevineError } from '../../util/errors.ts'
import { POLICY_FILE } from '../limits.ts'
import { environmentChoice } from '../policies/saved.ts'
import { startFlags } from './shipping.ts'

export interface RunOrder {
  readonly cell: RunCell
  /** The flags of `start` that do not change what is learned, such as `accept`. */
  readonly local: PeerFlags['settings']
}

export interface JudgingOrder extends RunOrder {
  readonly dataDir: string
  readonly allowed: Allowed
}

/** The command `start` of a run. */
export function flagsOfRun({ cell: { env, seed, flags, shared }, local }: RunOrder): PeerFlags {
  const named = Object.entries(flags).filter(([name]) => !name.startsWith('set.'))
  return startFlags({ env, seed, ...Object.fromEntries(named), set: assignmentsOf(flags), ...shared, ...local, 'no-http': true })
}

/** Trains the run in `folder`. Resolves with null if it was stopped before its end. Throws if it fails. */
export async function trained(order: RunOrder, folder: string, context: Context): Promise<Trained | null> {
  const { cell } = order
  const events = await train({ ...order, local: { ...order.local, 'data-dir': folder } }, context)
  const stopped = events.find((event) => event.event === 'stopped')
  if (stopped === undefined || !/^(solved|success|reached |plateau)/.test(stopped.reason)) return null
  const { steps } = stopped
  const record = RunRecord.decode(await recordIn(folder))
  const length = record.curves.points.at(-1)?.statistics['rollout/ep_len_mean'] ?? steps
  const choice = { options: typedOptions(earlyAssignments([assignmentsOf(cell.flags)])) }
  const { warnings, ...scored } = await withIndices(order, context.io, async () => {
    const request = { path: folder, choice, fetchHosts: undefined, warn: warningsTo(context.io.err) }
    // Without evaluations, choosing an earlier policy would take further episodes, so the run's result is its last policy.
    const isLast = cell.shared['eval-every'] === '0' && !asksForSearch(cell.flags.search)
    const policy = await hinted(() => (isLast ? runPolicy('self', request) : usualPolicy(request)))
    await hinted(() => exportPolicy(policy, 'safetensors', join(folder, POLICY_FILE), { engine: null, played: null }))
    const allowed = { steps: EVALUATION_SHARES.each * steps, length }
    const { outcomes, ...result } = await played(policy, choice, { cell, use: 'score', allowed }, context.io)
    // The run itself has only a training return, which `runs` and `report` would show in place of this score.
    if (isLast) await storeLastScore(folder, scoreOf(outcomes))
    return result
  })
  const ofTraining = events.flatMap((event) => (event.event === 'warning' ? [[event.code, event.message] as const] : []))
  return { steps, ...curveIn(record), ...scored, warnings: [...new Map(ofTraining).values(), ...warnings] }
}

/** The score of a finished run's policy on fresh episodes. */
export function judged(order: JudgingOrder, io: Io): Promise<Score> {
  const { cell, dataDir, allowed } = order
  const { env, flags } = cell
  return withIndices(order, io, async () => {
    const choice = await environmentChoice(env, environmentAssignments(flags), io.err)
    const policy = await withArgumentsIn(dataDir, await hinted(() => loadSavedPolicy(join(dataDir, POLICY_FILE), choice)))
    return (await played(policy, choice, { cell, use: 'fresh', allowed }, io)).score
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

/** Plays the policy with greedy actions unless it needs sampled ones. */
async function played(
  saved: SavedPolicy,
  named: EnvironmentChoice,
  { cell, use, allowed }: { readonly cell: RunCell; readonly use: 'score' | 'fresh'; readonly allowed: Allowed },
  io: Io,
): Promise<Pick<Trained, 'score' | 'scoreSteps' | 'warnings'> & { readonly outcomes: Parameters<typeof scoreOf>[0] }> {
  const choice = { ...named, needsArguments: true as const }
  const { played: policy } = await reportedPlay(saved, choice, io.err)
  const engine = await engineFor(policy.facts)
  const how: PolicyPlay = {
    ...(cell.episodes === undefined
      ? episodesWithin(allowed, instancesWithin(MAX_EVALUATION_ROWS, policy.facts))
      : { episodes: cell.episodes }),
    seed: episodeSeed(cell.seed, use),
    deterministic: !policy.facts.needsSampling,
    mostLength: Math.max(CUT.least, Math.ceil(CUT.times * allowed.length)),
  }
  const { mean, deviation, lengths, successRate, nEnvs, outcomes, warnings } = await hinted(() =>
    interruptible(() => evaluatePolicy(policy, engine, how)),
  )
  if (!Number.isFinite(mean))
    throw new GrapevineError('comparison', 'local', `The policy's mean return is ${mean}; check the environment's rewards.`)
  const episodes = lengths.length
  const score = {
    ...{ mean, standardError: episodes > 1 ? deviation / Math.sqrt(episodes) : null },
    ...{ episodes, steps: lengths.reduce((sum, length) => sum + length, 0) },
    ...(successRate !== undefined && { successRate }),
  }
  const scoreSteps = stepsPlayed({ episodes, nEnvs }, score.steps / episodes)
  return { score, scoreSteps, outcomes, warnings: warnings.map(({ message }) => message) }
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

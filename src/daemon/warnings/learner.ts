/** Warnings about the learner's threads, engine and returns. */

import { findAlgorithm } from '../../learn/algorithms/registry.ts'
import { EPISODE_WINDOW } from '../../learn/limits.ts'
import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import { mean, peerLabel } from '../../observe/format.ts'
import type { Run } from '../../peer/run/run.ts'
import type { Clock } from '../../ports/clock.ts'
import type { GoalWarning } from '../../ports/goals.ts'
import type { Learner, Progress } from '../../ports/learner.ts'
import { assignment, byCaller, flag } from '../../util/advice.ts'
import { kindOf } from '../../util/thrown.ts'
import { algorithmOf } from '../../wire/manifest.ts'
import { COMPARABLE_EPSILONS } from '../limits.ts'
import { oddReturns, type ReturnHistory, withReadings } from './odd-returns.ts'

/**
 * The most distinct causes of actor restarts that are reported. If an environment's error messages all differ, they most likely have one
 * cause.
 */
const MAX_CAUSES = 20

/**
 * Warns if the algorithm does not use the requested actor threads (`actors`), and when an actor or environment is replaced after a crash or
 * hang. Each new cause is reported, and the total again whenever it has grown tenfold. Also reports problems that hindsight replay finds
 * with the rewards. The returned function stops the watch.
 */
export function watchActors(
  { learner, manifest, environment }: Pick<Run, 'learner' | 'manifest'> & Partial<Pick<Run, 'environment'>>,
  actors: number,
  emit: (event: PeerEvent) => void,
): () => void {
  const id = algorithmOf(manifest)
  // If a custom environment's instances run in worker threads, `--actors` sets the number of those threads, so it does have an effect.
  const areWorkers = environment != null && 'inThreads' in environment && environment.makeVector === undefined
  if (actors > 0 && !areWorkers && findAlgorithm(id)?.loadActor === undefined) {
    const message = `${id} steps its environments in the learner's own thread; ${flag('actors', actors)} changes nothing.`
    emit({ event: 'warning', code: 'actors_unused', message })
  }
  let known = 0
  let nextCount = 0
  const causes = new Set<string>()
  let toldOfGoals: GoalWarning | undefined
  return learner.onProgress(({ actors: threads, goalWarning }: Progress) => {
    if (goalWarning !== undefined && goalWarning.stopped !== toldOfGoals?.stopped) {
      toldOfGoals = goalWarning
      emit(goalEvent(goalWarning))
    }
    if (threads === null || threads.restarts === known) return
    known = threads.restarts
    const cause = kindOf(String(threads.lastFault))
    if ((causes.has(cause) || causes.size >= MAX_CAUSES) && known < nextCount) return
    causes.add(cause)
    nextCount = 10 * known
    emit({ event: 'warning', code: 'actor_restarted', message: `${threads.lastFault} Restarts so far: ${known}.` })
  })
}

function goalEvent({ stopped, reason }: GoalWarning): PeerEvent {
  const off = assignment('hindsight', false)
  if (stopped) {
    const message = `Hindsight replay has stopped, and training continues with the real goals: ${reason}. Change that, or start the next run with ${off}.`
    return { event: 'warning', code: 'no_hindsight', message }
  }
  const message = `The environment's ${reason}. Hindsight replay keeps such differences under other goals, which is right for a penalty that does not depend on the goal. If they do depend on it, add them to compute_reward, or start a new run with ${off}.`
  return { event: 'warning', code: 'rewards_differ', message }
}

interface Compared {
  status(): Pick<PeerStatus, 'peer' | 'steps' | 'returnMean' | 'peers'>
  on(listener: (event: PeerEvent) => void): () => void
  emit(event: PeerEvent): void
  readonly clock: Pick<Clock, 'now'>
}

/**
 * Warns once about each peer, including this one, whose returns differ from all others' by far more than chance. Only trusted peers are
 * compared, because others can report anything. The returned function stops the watch.
 */
export function watchReturns({ learner, manifest }: Pick<Run, 'learner' | 'manifest'>, { status, on, emit, clock }: Compared): () => void {
  const settings = manifest.algorithm?.hyperparameters ?? {}
  const hasEpsilons = 'epsilonBase' in settings
  // Returns are not comparable if the peers do not average, or if each environment has its own epsilon and a peer has too few environments.
  if (manifest.averaging.strategy === 'none' || (hasEpsilons && Number(settings.environments) < COMPARABLE_EPSILONS)) return () => undefined
  // With one epsilon per environment, only the third of the environments that explores least counts towards the mean return, so that mean
  // needs three times as many episodes before it covers only new ones.
  const episodes = (hasEpsilons ? 3 : 1) * EPISODE_WINDOW
  const randomSteps = Number(settings.learningStarts ?? 0)
  const warned = new Set<string>()
  let history: ReturnHistory = new Map()
  return on(({ event }) => {
    const { lengthMean } = learner.progress()
    if (event !== 'stats' || lengthMean === null) return
    const own = status()
    const atMs = clock.now()
    const all = [
      { ...own, id: own.peer },
      ...own.peers.filter(({ state, observing, trusted }) => state === 'alive' && observing !== true && trusted === true),
    ]
    const readings = all.flatMap(({ id, steps, returnMean }) =>
      steps === null || steps < randomSteps || returnMean === null ? [] : [[id, { atMs, steps, returnMean }] as const],
    )
    history = withReadings(history, new Map(readings), episodes * lengthMean)
    for (const { peer, theirs, others } of oddReturns(history)) {
      // With only two peers, each differs from the other, so warn about the remote peer and not about this peer as well.
      if (warned.has(peer) || (peer === own.peer && history.size === 2)) continue
      warned.add(peer)
      const [who, rest] =
        peer === own.peer
          ? ['This peer', 'the others']
          : [`Peer ${peerLabel(own.peers.find(({ id }) => id === peer) ?? { id: peer })}`, history.size === 2 ? 'this peer' : 'the others']
      const message = `${who} has a mean return of ${mean(theirs)} against ${mean(others)} for ${rest}, far more apart than chance explains. If their environments differ, that harms the run for all: compare package versions, environment variables, ${byCaller({ shell: 'ranges of --set', python: 'env_kwargs' })}, and files that grapevine envs --check does not list.`
      emit({ event: 'warning', code: 'returns_differ', message })
    }
  })
}

/**
 * Warns that a learner resumed from a checkpoint has an empty replay buffer, and says when it will learn again. A learner that is always
 * resumed before that point never learns.
 */
export function warnOfReplay({ learner, manifest }: Run, emit: (event: PeerEvent) => void): void {
  const { steps, statistics } = learner.progress()
  if (steps === 0 || statistics['replay/size'] !== 0 || manifest.program) return
  const after = Number(manifest.algorithm.hyperparameters.learningStarts).toLocaleString('en-US')
  const message = `The replay buffer starts empty, so this peer learns again after ${after} steps, and never if it is resumed before; a stop saves the buffer, and ${flag('checkpoint-replay', true)} also keeps it through a crash.`
  emit({ event: 'warning', code: 'replay_empty', message })
}

/** Warns once if the learner gives up its GPU. The returned function stops the watch. */
export function watchGpu({ learner }: { readonly learner: Learner }, emit: (event: PeerEvent) => void): () => void {
  let isTold = false
  return learner.onProgress(({ deviceFailure }) => {
    if (deviceFailure === undefined || isTold) return
    isTold = true
    const message = `This peer has given up its GPU: ${deviceFailure}. It continues with the CPU, from its last copy of the weights. Stop and resume the run to plan again, for the GPU or for all cores.`
    emit({ event: 'warning', code: 'gpu_lost', message })
  })
}

/** Warns if another backend or the deterministic kernels replace the fast kernels. Results are still correct, but updates are slower. */
export function warnOfEngine({ learner }: { readonly learner: Learner }, deterministic: boolean, emit: (event: PeerEvent) => void): void {
  const { engine, engineFallback } = learner.describe()
  if (engineFallback !== undefined) emit({ event: 'warning', code: 'backend_broken', message: engineFallback })
  if (deterministic || engine !== 'wasm deterministic') return
  const message =
    'This machine has no relaxed SIMD for WebAssembly, so the deterministic kernels are used: results are right, updates may be slower.'
  emit({ event: 'warning', code: 'engine_fallback', message })
}

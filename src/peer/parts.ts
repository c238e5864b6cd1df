/**
 * Builds two parts of a `Peer` (peer.ts) from its options: the context that all its components share, and its evaluations.
 *
 * A peer's `incarnation` rises at each restart.
 */
import { ruleName } from '../envs/identity/rule.ts'
import { evaluationWorkers } from '../learn/evaluate/workers.ts'
import { messageOf } from '../util/errors.ts'
import { Gcra } from '../util/gcra.ts'
import { EvaluationBudget } from './evaluating/budget.ts'
import { gammaOf } from './evaluating/ranking.ts'
import { Evaluations } from './evaluations.ts'
import { REPORTED_REFUSALS } from './gossip/gate/limits.ts'
import type { PeerContext } from './membership/context.ts'
import { Learned } from './membership/learned.ts'
import { muted } from './membership/membership.ts'
import { RemotePeers } from './membership/remote-peers.ts'
import { TrustedPeers, trustScope } from './membership/trusted.ts'
import type { EvaluationChoice, PeerOptions } from './options.ts'
import type { PeerPorts, Run } from './run/run.ts'
import { Snapshots } from './run/snapshots.ts'

export function contextOf(run: Run, ports: PeerPorts, options: PeerOptions, signal: AbortSignal): PeerContext {
  const { learner } = run
  const { incarnation, emit, trust, credential, observing = false } = options
  // The records of all other peers. The callback reports a peer that is muted for sending too many invalid messages.
  const remotes = new RemotePeers((remote) => emit(muted(remote)))
  // Whom this peer can trust: all peers, those that prove the run's secret, or none.
  const scope = trustScope(run.manifest, trust !== false, credential?.secret != null)
  const trusted = new TrustedPeers(remotes, scope)
  const snapshots = new Snapshots(learner, ports.clock)
  // A rate limiter, whose `take` returns 0 within the limit, and otherwise the milliseconds to wait.
  const refusalEvents = new Gcra(REPORTED_REFUSALS)
  let hasLearnerFailed = false
  learner.failed.catch(() => {
    hasLearnerFailed = true
  })
  return {
    ...ports,
    ...{ run, learner, remotes, incarnation, observing, signal, emit },
    compute: ports.workers.compute,
    snapshots,
    // Counts the steps, of all peers, that the replica has learned from.
    learned: new Learned(run, snapshots),
    trusted,
    isGuest: (id) => options.isGuest?.(id) === true || !trusted.has(id),
    refuse(peer, code) {
      const nowMs = ports.clock.now()
      remotes.refuse(remotes.hear(peer, nowMs), code, nowMs)
      if (refusalEvents.take(nowMs) === 0) emit({ event: 'refused', peer, code })
    },
    onFailure(error) {
      // A failure of the learner is reported by its owner, who ends the run.
      if (signal.aborted || hasLearnerFailed) return
      const message = messageOf(error)
      ports.log.error('part of the averaging failed; learning continues', { message })
      emit({ event: 'warning', code: 'averaging_failed', message })
    },
  }
}

export function evaluationsOf(context: PeerContext, choice: EvaluationChoice): Evaluations {
  const { settings, allowance } = choice
  const { actorSeed: seed, inEvalEnv } = settings
  const evaluator = context.workers.evaluator(settings)
  const budget = allowance && new EvaluationBudget(context.clock, context.learner, allowance, evaluationWorkers(settings), inEvalEnv)
  const versions = [...settings.modules.map(({ version }) => version), ...(context.run.edit ? [context.run.edit.id] : [])]
  const playedIn = JSON.stringify([settings.environment, settings.wrappers, versions])
  return new Evaluations({
    ...context,
    ...choice,
    evaluator,
    seed,
    inEvalEnv,
    playedIn,
    gamma: gammaOf(settings),
    rule: settings.rule && ruleName(settings.rule),
    ...(budget && { budget }),
  })
}

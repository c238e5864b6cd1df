/**
 * One member's side of an iteration of gradient averaging. It first synchronises its state with the other members, and then runs the
 * learner's iteration, which calls the all-reduces.
 *
 * In the iteration's plan, each member's status has a hash (`digest`) of that member's training state, and `tag.digest` is the hash of the
 * state that all must start from. `exchange.total` is the all-reduce.
 */
import { agreedGrowth } from '../../cooperation/group-growth.ts'
import type { StateDigest } from '../../ports/group.ts'
import type { Exchange } from '../group/exchange.ts'
import type { Mailbox } from '../group/mailbox.ts'
import { decodePayload, encodePayload } from '../group/payload.ts'
import type { PeerContext } from '../membership/context.ts'

type Context = Pick<PeerContext, 'learner' | 'network' | 'clock' | 'signal' | 'run'>

/**
 * The member that the iteration's plan names as `source` sends its state to the members whose state differs. Returns false if this peer
 * fails to get the group's state.
 */
export async function agreeOnState({ learner, network }: Context, exchange: Exchange, mailbox: Mailbox): Promise<boolean> {
  const { tag, statuses, source } = exchange.plan
  const lacking = statuses.filter(({ digest }) => digest !== tag.digest).map(({ id }) => id)
  if (source === network.id ? lacking.length === 0 : !lacking.includes(network.id)) return true
  const own = await learner.inGroup!({ kind: 'save' })
  if (own === null || !('state' in own)) return false
  if (source === network.id) {
    mailbox.send(lacking, encodePayload({ kind: 'state', tag }, own.state))
    return true
  }
  const message = (await exchange.gather('state', [source])).get(source)
  const state = message && decodePayload(message, own.state.sums.length, own.state.values.length)
  if (state === null) mailbox.refused++
  return state != null && (await learner.inGroup!({ kind: 'load', state })) !== null
}

/**
 * Applies parameter averaging with peers outside the group. `delta` is the parameter change that this member got from such peers, and all
 * members add the mean of their deltas. The effect is as if each member had averaged with its outside peers, and then with the other
 * members.
 */
export async function mixOutsiders({ learner, run }: Context, exchange: Exchange, delta: Float32Array | null): Promise<void> {
  const { values } = await exchange.total({ weight: 1, sums: new Float64Array(0), values: delta ?? new Float32Array(run.parameterCount) })
  await learner.mix(values)
}

/**
 * Runs the learner's iteration, and returns its state summary with the milliseconds that each all-reduce took. Returns null if the learner
 * was paused or the peer is stopping. If most members have waited `patienceMs` for this member's rollout, it ends the rollout early with
 * the steps that it has.
 */
export async function learnInGroup(
  { learner, network, clock, signal }: Context,
  exchange: Exchange,
  patienceMs: number,
): Promise<{ readonly stateDigest: StateDigest; readonly allReduceMs: readonly number[] } | null> {
  const { statuses } = exchange.plan
  const rank = statuses.findIndex(({ id }) => id === network.id)
  // All members use the furthest position that any has reached in the hyperparameter schedules.
  const scheduleAt = Math.max(...statuses.map((status) => status.scheduleAt))
  const allReduceMs: number[] = []
  if (signal.aborted) return null
  if (learner.hurry) void exchange.isAwaited(patienceMs).then((isLate) => isLate && learner.hurry!())
  // `share` is this member's fraction of the rollout, and `growth` is the factor by which the group enlarges its minibatches.
  const answer = await learner.inGroup!(
    { kind: 'begin', rank, share: statuses[rank]!.share, scheduleAt, growth: agreedGrowth(statuses) },
    async (own) => {
      const beganAtMs = clock.now()
      const total = await exchange.total(own)
      allReduceMs.push(clock.now() - beganAtMs)
      return total
    },
  )
  return answer !== null && 'stateDigest' in answer && !signal.aborted ? { ...answer, allReduceMs } : null
}

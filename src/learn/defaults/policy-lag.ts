/**
 * Decides whether a new run without a tuned preset collects its next rollout during the update (`policyLag` 1), and refuses that setting in
 * a run that cannot have it.
 */
import { sourceOf } from '../../envs/identity/source.ts'
import { assignment, flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/**
 * A JavaScript environment whose step takes at least this many milliseconds is sure to be stepped in worker threads. A faster environment
 * may be stepped in the learner's own thread, where a policy lag saves no time.
 */
const LAGGING_MODULE_STEP_MS = 0.5

export interface LagFacts {
  readonly environment: string
  readonly search?: unknown
  readonly survey?: { readonly stepMs?: number | null } | null
  /** `spansMachines` is set if the settings expect peers on other machines. */
  readonly cooperation?: {
    readonly deterministic: boolean
    readonly spansMachines?: boolean
    readonly gossip?: true
  }
}

/**
 * The default `policyLag`, 0 or 1. With a lag, workers step the environments while the learner waits for other machines, which hides the
 * network's latency. On a single machine, shards keep the cores busy without a lag. A recurrent policy gets no lag, because its stored
 * states would be stale too. Peers that only gossip get none either, because they never wait for the network.
 */
export function defaultLag(task: LagFacts, isRecurrent: boolean): number {
  if (!task.cooperation?.spansMachines || task.cooperation.gossip) return 0
  const isSlow = !task.cooperation.deterministic && (task.survey?.stepMs ?? 0) >= LAGGING_MODULE_STEP_MS
  return Number((sourceOf(task.environment).inPython || isSlow) && !isRecurrent && collectsAlone(task))
}

/** Whether the learner decides when and how far its environments step. That is not so in a search, or with external agents. */
export function collectsAlone(task: LagFacts): boolean {
  return conflictOf(task) === null
}

/** Throws `usage` if `policyLag` is 1 in a run that cannot collect during an update. */
export function requireLagFits(task: LagFacts, policyLag: unknown): void {
  const conflict = policyLag === 1 ? conflictOf(task) : null
  if (conflict !== null) throw new GrapevineError('usage', 'local', `${conflict}; leave ${assignment('policyLag', 1)} out.`)
}

function conflictOf({ environment, search }: LagFacts): string | null {
  if (search !== undefined) return `The candidates of ${flag('search')} take turns in the same environments, so none can collect ahead`
  if (sourceOf(environment).kind === 'program') return 'Agents in your own loop already act while the peer learns'
  return null
}

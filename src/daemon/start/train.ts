/** The last steps of a start: the first save, and the watch for the goal of `--until`. */

import type { Policy } from '../../peer/evaluating/referee.ts'
import { baselinesStore } from '../../store/baselines.ts'
import { loadDeadline } from '../../store/deadline.ts'
import { systemClock } from '../../util/system-clock.ts'
import { watchUntil } from '../process/reasons-to-leave.ts'
import type { Running } from '../running.ts'
import type { SampleWatch } from '../sample/watch.ts'
import { keepSnapshots } from '../snapshot-keeper.ts'
import type { Summariser } from '../summary/summary.ts'
import type { Starting } from './starting.ts'

type Deadline = Awaited<ReturnType<typeof loadDeadline>>

/**
 * Saves a new run, and connects the evaluations to the data folder. Returns the run's stored deadline. `isPretrained` is true for a new run
 * whose policy was loaded or cloned.
 */
export async function saveFirst(running: Running, isPretrained: boolean, signal: AbortSignal): Promise<Deadline> {
  const { peer, keeper, ports, closers } = running
  const { run, evaluations } = peer
  // Save before anyone can join, so that the creator can resume the run after a power cut.
  if (!run.joined) await keeper.checkpoint()
  const start = await startingPolicy(running, isPretrained)
  if (start !== null) await keeper.saveStart(start)
  closers.push(await keepSnapshots(peer, keeper, ports))
  const deadline = await loadDeadline(ports.storage, run.id, systemClock)
  await evaluations?.keepBaselinesIn(baselinesStore(ports.storage, run.id))
  signal.throwIfAborted()
  evaluations?.keepBestIn(keeper, start)
  return deadline
}

/** The trained policy that this peer begins with. Null for a new network, a search's candidates, and a replica that a joiner has just copied. */
async function startingPolicy({ peer, keeper }: Running, isPretrained: boolean): Promise<Policy | null> {
  const { manifest, resumedAtMs, learner, needsSampling } = peer.run
  if (manifest.program || manifest.search !== undefined || (!isPretrained && resumedAtMs === undefined)) return null
  const replica = await peer.recentSnapshot(0)
  // A run that is resumed before its first update still has the policy that it was created with.
  if (!isPretrained && replica.version === 0) return keeper.loadStart()
  return { replica, steps: learner.progress().steps, ...(needsSampling && { samples: true }) }
}

/** Ends the daemon when the goal of `--until` is reached, once the final policy is examined and the environments are compared. */
export function watchGoal(
  starting: Starting,
  { peer, keeper }: Running,
  { examiner }: Summariser,
  sample: SampleWatch | null,
  deadline: Deadline,
): void {
  const { settings, overrides, life, warn } = starting
  const settled = () => examiner.examine().then(() => sample?.settled())
  const stop = (reason: string) => void settled().then(() => starting.end(reason, true))
  const concluding = () => {
    if (peer.evaluations?.obstacle === null) overrides.evaluating?.()
    void examiner.examine()
  }
  const fail = (error: unknown) => starting.fail(error, 'failed')
  life.closers.push(watchUntil(settings.until, systemClock, peer, keeper, { concluding, stop, fail, warn }, deadline))
}

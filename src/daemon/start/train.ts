/** The last steps of a start: the first save, and the watch for the goal of `--until`. */

import { systemClock } from '../../platform/node/clock.ts'
import { baselinesStore } from '../../store/baselines.ts'
import { loadDeadline } from '../../store/deadline.ts'
import { watchUntil } from '../process/reasons-to-leave.ts'
import type { Running } from '../running.ts'
import type { SampleWatch } from '../sample/watch.ts'
import { keepSnapshots } from '../snapshot-keeper.ts'
import type { Summariser } from '../summary/summary.ts'
import type { Starting } from './starting.ts'

type Deadline = Awaited<ReturnType<typeof loadDeadline>>

/** Saves a new run, and connects the evaluations to the data folder. Returns the run's stored deadline. */
export async function saveFirst({ peer, keeper, ports, closers }: Running, signal: AbortSignal): Promise<Deadline> {
  const { run, evaluations } = peer
  // Save before anyone can join, so that the creator can resume the run after a power cut.
  if (!run.joined) await keeper.checkpoint()
  closers.push(await keepSnapshots(peer, keeper, ports))
  const deadline = await loadDeadline(ports.storage, run.id, systemClock)
  await evaluations?.keepBaselinesIn(baselinesStore(ports.storage, run.id))
  signal.throwIfAborted()
  evaluations?.keepBestIn(keeper)
  return deadline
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

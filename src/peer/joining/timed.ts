/** Times the environment of a new run, if the choice of how peers cooperate depends on its speed. */
import { chooseCooperation } from '../../cooperation/choose.ts'
import type { TaskTimes } from '../../cooperation/types.ts'
import type { NewRun } from '../../settings/new-run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { isLoopback } from '../../util/addresses/address.ts'

/** Measures the speed of a new run's environment. Returns null if the environment failed, which the learner will report later. */
export type TimeTask = (newRun: NewRun, settings: PeerSettings) => Promise<TaskTimes | null>

/** Returns `settings` with the environment's timings added, or unchanged if timings are not needed or are already present. */
export async function withTimes(settings: PeerSettings, timeTask: TimeTask): Promise<PeerSettings> {
  const { run, listen, mdns, hosts, rendezvous } = settings
  if (!('newRun' in run) || run.newRun.times !== undefined) return settings
  // Timings are needed only if some way of cooperating would be rejected for lack of them.
  if (!Object.values(chooseCooperation(run.newRun.cooperation, {}).rejected ?? {}).includes('not_timed')) return settings
  const times = await timeTask(run.newRun, settings)
  // The kind of network that is expected between the peers, unless all are on this machine.
  const link = mdns || hosts !== undefined || rendezvous !== undefined ? 'lan' : 'internet'
  return { ...settings, run: { newRun: { ...run.newRun, times: times === null || listen.every(isLoopback) ? times : { ...times, link } } } }
}

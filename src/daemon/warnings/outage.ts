/** Says once that the peer waits for its environment (envs/host/outage), and once that the environment is back. */
import { OUTAGE_MS } from '../../envs/contract/limits.ts'
import type { Run } from '../../peer/run/run.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Running } from '../running.ts'

/** The returned function stops the watch. */
export function watchOutages(
  { learner, environment }: Pick<Run, 'learner' | 'environment'>,
  clock: Pick<Clock, 'now'>,
  warn: Running['warn'],
): () => void {
  const id = environment?.id ?? 'The environment'
  let sinceMs: number | null = null
  return learner.onProgress(({ outage }) => {
    if (outage !== undefined && sinceMs === null) {
      sinceMs = clock.now()
      const waiting = `This peer waits up to ${OUTAGE_MS / 60_000} minutes and keeps trying to make it again; restore what it needs, or stop the run if the fault is in its code.`
      warn('environment_away', `${id} has worked and now keeps failing, at last because ${outage}. ${waiting}`)
    } else if (outage === undefined && sinceMs !== null) {
      warn('environment_back', `${id} works again after ${Math.round((clock.now() - sinceMs) / 1_000)} s, and training continues.`)
      sinceMs = null
    }
  })
}

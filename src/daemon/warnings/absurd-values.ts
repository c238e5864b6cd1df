/** Warns about rewards and observations that were so far outside all earlier values that the wrapper `screenOutliers` replaced them. */
import { peerLabel } from '../../observe/format.ts'
import type { Learner } from '../../ports/learner.ts'
import type { Running } from '../running.ts'

/** Warns about the first outlier, and again whenever the count of outliers has grown tenfold. The returned function stops the watch. */
export function watchAbsurdValues(learner: Pick<Learner, 'onProgress'>, { status, warn }: Pick<Running, 'status' | 'warn'>): () => void {
  let nextCount = 1
  return learner.onProgress(({ absurd }) => {
    if (absurd === undefined || absurd.count < nextCount) return
    nextCount = 10 * absurd.count
    const { peer: id, peerName: name } = status()
    const count = absurd.count > 1 ? ` Such values so far: ${absurd.count}.` : ''
    warn('absurd_value', `An environment of peer ${peerLabel({ id, ...(name && { name }) })} ${absurd.last}${count}`)
  })
}

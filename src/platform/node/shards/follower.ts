/**
 * The main loop of a follower, which is any shard (learner thread) of a peer other than the leader. A follower takes its orders from the
 * leader, and accepts only a state to restore from the main thread. After each rollout it publishes the state of its environments, for
 * checkpoints. The thread exits when the main thread asks it to.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { restoreShard, saveShard } from '../../../learn/checkpoint-fields.ts'
import type { LearnerCore } from '../../../learn/learner-core.ts'
import { PROGRESS_INTERVAL_MS } from '../../../learn/limits.ts'
import { drain } from '../../../util/threads/shared.ts'
import type { LearnerMessage, LearnerReply, LearnerThreadData } from '../learner/learner-protocol.ts'
import type { RolloutWatch } from '../learner/rollout-watch.ts'
import { SharedStateWriter } from '../learner/shared-state.ts'
import type { SharedLink } from './shared-link.ts'

export async function follow(core: LearnerCore, link: SharedLink, watch: RolloutWatch, port: LearnerThreadData['port']): Promise<never> {
  const published = new SharedStateWriter((shared) => port.postMessage({ kind: 'shared', shared } satisfies LearnerReply))
  watch.onProgress = () => core.member!.shard!.show()
  link.onOrder = () => {
    drain(port, (message: LearnerMessage) => {
      if (message.kind === 'call' && message.call.name === 'restoreState') restoreShard(core.parts, ...message.call.args)
    })
    watch.begun(performance.now())
  }
  link.onRollout = () => {
    try {
      published.write((room) => saveShard(core.parts, room))
    } catch {
      // A custom environment may fail to save its state. The checkpoint then holds this shard's previous state, or none.
    }
  }
  for (let turnedAtMs = 0; ;) {
    core.member!.shard!.follow()
    if (performance.now() - turnedAtMs < PROGRESS_INTERVAL_MS) continue
    link.showCpuTime()
    // Yield to the event loop, so that native finalisers and the inspector can run.
    await nextTurn()
    turnedAtMs = performance.now()
  }
}

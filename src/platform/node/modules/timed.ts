/** Times the steps and resets of a vector that steps in this thread. */
import type { CallTime, CallTimes } from '../../../envs/step-cost.ts'
import type { VectorEnvironment } from '../../../envs/types.ts'
import { overlay } from '../../../envs/wrappers/layer.ts'
import { threadCpuMs, threadQueuedMs } from '../threads/thread-cpu.ts'

/** A step that ends the first instance's episode also resets, and counts as a reset. */
export function timedVector(vector: VectorEnvironment): { readonly vector: VectorEnvironment; times(): CallTimes } {
  const steps: CallTime[] = []
  const resets: CallTime[] = []
  const timed = overlay(vector, {
    reset: (seed, observations) => void resets.push(timeOf(() => vector.reset(seed, observations))),
    step(actions, out) {
      const time = timeOf(() => vector.step(actions, out))
      const ended = (vector.team?.over[0] ?? out.terminated[0]! | out.truncated[0]!) !== 0
      if (ended) resets.push(time)
      else steps.push(time)
    },
  })
  // Where every step ends an episode, nothing tells the two apart.
  const times = () =>
    steps.length === 0 ? { steps: resets.slice(1), resets: [], episodes: 0 } : { steps, resets, episodes: resets.length - 1 }
  return { vector: timed, times: () => ({ ...times(), workerBytes: null }) }
}

function timeOf(call: () => void): CallTime {
  const [queuedMs, cpuMs, beganMs] = [threadQueuedMs(), threadCpuMs(), performance.now()]
  call()
  const wallMs = performance.now() - beganMs
  const busyMs = cpuMs === null ? wallMs : threadCpuMs()! - cpuMs
  return [Math.max(Math.min(wallMs, busyMs), wallMs - (threadQueuedMs() - queuedMs)), busyMs]
}

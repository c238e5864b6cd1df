/** Times the steps and resets of a vector environment that steps in this thread. */

import { allocateActions, allocateBuffers } from '../../../envs/contract/buffers.ts'
import type { OwnEnvironment } from '../../../envs/contract/declared.ts'
import { type CallTime, type CallTimes, USUAL_WORKER_BYTES } from '../../../envs/contract/step-cost.ts'
import type { VectorEnvironment } from '../../../envs/contract/types.ts'
import { UNHEARD } from '../../../envs/host/supervisor.ts'
import { makeVectorEnv, registerEnv } from '../../../envs/registry.ts'
import { overlay } from '../../../envs/wrappers/layer.ts'
import { childrenOf, childTimes, residentBytes, withDescendants } from '../descendants.ts'
import { threadCpuMs, threadQueuedMs } from '../threads/thread-cpu.ts'

/** The number of steps after which V8 has optimised the code around a module's step. They take about 20 ms. */
const WARM_UP_STEPS = 1_000

const IDLE = 'grapevine/Idle-v0'

/** The child processes that existed before this thread imported the environment. All later children count as the environment's. */
const earlierChildren = childrenOf('self')
const environmentPids = () => withDescendants(childrenOf('self').filter((pid) => !earlierChildren.includes(pid)))

/**
 * Wraps `vector` to time its calls. A step that ends the first instance's episode includes a reset, and is counted as a reset. With
 * `isRemote`, the instances compute in another thread, so the CPU time of the whole process is measured.
 */
export function timedVector(vector: VectorEnvironment, isRemote = false): { readonly vector: VectorEnvironment; times(): CallTimes } {
  const steps: CallTime[] = []
  const resets: CallTime[] = []
  let children: ReturnType<typeof watchChildren> | undefined
  const timeOf = (call: () => void): CallTime => callTime(call, isRemote ? processCpuMs : threadCpuMs)
  const timed = overlay(vector, {
    reset: (seed, observations) => void resets.push(timeOf(() => vector.reset(seed, observations))),
    step(actions, out) {
      const time = timeOf(() => vector.step(actions, out))
      const ended = (vector.team?.over[0] ?? out.terminated[0]! | out.truncated[0]!) !== 0
      if (ended) resets.push(time)
      else steps.push(time)
      // Start measuring the environment's child processes only after the first step, because that step may be the one that launches them.
      children ??= watchChildren()
    },
  })
  // If every step ends an episode, steps and resets cannot be told apart, so all of them count as steps.
  const times = () =>
    steps.length === 0 ? { steps: resets.slice(1), resets: [], episodes: 0 } : { steps, resets, episodes: resets.length - 1 }
  return { vector: timed, times: () => ({ ...times(), workerBytes: null, ...children?.(steps.length + resets.length - 2) }) }
}

/**
 * Starts measuring the environment's child processes. The returned function takes the number of steps made since. It returns the children's
 * CPU time and time spent waiting for a core per step, in milliseconds, and the memory of one worker including its children.
 */
function watchChildren(): (steps: number) => Pick<CallTimes, 'children' | 'workerBytes'> {
  const [before, beganMs] = [childTimes(environmentPids()), performance.now()]
  return (steps) => {
    const [passedMs, pids] = [performance.now() - beganMs, environmentPids()]
    const now = childTimes(pids)
    const each = (of: 0 | 1) => Math.min(passedMs, Math.max(0, now[of] - before[of])) / Math.max(1, steps)
    return { children: [each(0), each(1)], workerBytes: threadBytes() + residentBytes(pids) }
  }
}

/** The bytes that this thread uses, including the data of the module and its instance, but at least USUAL_WORKER_BYTES. */
function threadBytes(): number {
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return Math.max(USUAL_WORKER_BYTES, heapUsed + arrayBuffers)
}

/**
 * Warms up the JIT in the thread that checks and times an environment before a run (the preflight), by stepping an environment that does
 * nothing. Unoptimised, the code around a module takes up to 0.1 ms a step, which would make even the cheapest modules look slow enough for
 * worker threads. The user's module is not used for this, because a rare hang in that module would fail the preflight of a run that could
 * survive the hang.
 */
export function warmUp(): void {
  registerEnv(IDLE, { make: idle, maxEpisodeSteps: 10, masked: false })
  const vector = makeVectorEnv(IDLE, 1, {}, UNHEARD)
  const [actions, out] = [allocateActions(vector.actionSpace, 1), allocateBuffers(vector)]
  vector.reset(0, out.observations)
  for (let step = 0; step < WARM_UP_STEPS; step++) vector.step(actions, out)
  vector.close()
}

function idle(): OwnEnvironment {
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: [0] }),
    step: () => ({ observation: [0], reward: 0, terminated: false, truncated: false }),
  }
}

function processCpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

/** Times `call`. Returns its wall time without any wait for a free core, and its CPU time, both in milliseconds. */
function callTime(call: () => void, cpuNowMs: () => number | null): CallTime {
  const [queuedMs, cpuMs, beganMs] = [threadQueuedMs(), cpuNowMs(), performance.now()]
  call()
  const wallMs = performance.now() - beganMs
  const busyMs = cpuMs === null ? wallMs : Math.min(wallMs, cpuNowMs()! - cpuMs)
  return [Math.max(Math.min(wallMs, busyMs), wallMs - (threadQueuedMs() - queuedMs)), busyMs]
}

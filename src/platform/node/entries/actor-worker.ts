/**
 * Entry point of an actor thread, which runs its job until it is told to stop. If the environments throw, the error is reported and they
 * are recreated after a pause. The pause doubles with each fault, so that a broken environment does not waste CPU time.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { createWasmEngine } from '../../../engines/wasm/wasm.ts'
import { watchCalls } from '../../../envs/host/life/instances.ts'
import { isLeaving } from '../../../envs/host/life/threads.ts'
import { algorithmNamed } from '../../../learn/algorithms/registry.ts'
import type { ActorLife } from '../../../learn/collect/actors.ts'
import { outageOf } from '../../../learn/collect/environments.ts'
import { plainError } from '../../../util/threads/thread-errors.ts'
import { type ActorFault, type ActorThreadData, beatsWord, restsWord, STOP } from '../learner/actor-protocol.ts'
import { threadWaiting } from '../learner/waiting.ts'
import { ACTOR_PAUSE_MS, LEARNER_NICENESS, MAX_ACTOR_PAUSE_MS } from '../limits.ts'
import { registerOwn } from '../own-network.ts'
import { lowerPriority } from '../priority.ts'
import { inheritKernelRanking } from '../threads/kernel-ranking.ts'

const { job, index, restarts, life: words, worked } = workerData as ActorThreadData
const waiting = worked && threadWaiting(worked, (outage) => parentPort!.postMessage({ outage } satisfies ActorFault))

const life: ActorLife = {
  index,
  restarts,
  outage: outageOf(job.settings, waiting),
  get stopped() {
    return Atomics.load(words, STOP) !== 0 || isLeaving()
  },
  beat() {
    Atomics.add(words, beatsWord(index), 1)
  },
  tell(message) {
    parentPort!.postMessage({ told: `Actor ${index}: ${message}` } satisfies ActorFault)
  },
  rest(resting) {
    Atomics.store(words, restsWord(index), resting ? 1 : 0)
  },
}

watchCalls(life.beat)
lowerPriority(LEARNER_NICENESS)
inheritKernelRanking()
await registerOwn(job.settings)
const engine = createWasmEngine({ deterministic: job.settings.deterministic, memory: job.memory })
const loop = await algorithmNamed(job.settings.algorithm.id).loadActor!()
const run = loop(job, engine, life)
let pauseMs = ACTOR_PAUSE_MS
while (!life.stopped) {
  try {
    run()
  } catch (error) {
    parentPort!.postMessage({ error: plainError(error) } satisfies ActorFault)
    life.rest(true)
    Atomics.wait(words, STOP, 0, pauseMs)
    pauseMs = Math.min(2 * pauseMs, MAX_ACTOR_PAUSE_MS)
  }
}

/**
 * Entry point of an environment thread (envs/host/threads/channels.ts). It serves its share of a custom module's instances, and sleeps
 * between requests.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { closeAtExit, watchCalls } from '../../../envs/host/life/instances.ts'
import type { Notice } from '../../../envs/host/protocol.ts'
import type { Opened, WorkerJob } from '../../../envs/host/threads/channels.ts'
import {
  ASKED,
  CALLS,
  type Call,
  ENDED,
  failure,
  type Link,
  OPENING,
  type Reply,
  respond,
  STEPS,
  setLife,
} from '../../../envs/host/threads/link.ts'
import { registerOwnModule } from '../../../envs/loading/own-module.ts'
import { instanceServer } from '../../../envs/registry.ts'
import { PROGRESS_INTERVAL_MS } from '../../../learn/limits.ts'
import { passPrintsOn } from '../../../util/prints.ts'
import { withSharedArrays } from '../../../util/threads/shared.ts'
import { LEARNER_NICENESS } from '../limits.ts'
import { lowerPriority } from '../priority.ts'

const link = workerData as WorkerJob & Link
const { module, masked, options, words, port } = link
/** The id of the call in progress, or of the next call if none is in progress. */
let id = OPENING

const say = (reply: Reply) => port.postMessage(reply)

closeAtExit()
process.on('uncaughtExceptionMonitor', (error) => say(failure(id, error)))
process.on('exit', () => setLife(link, ENDED))
passPrintsOn((printed) => say({ printed }))
watchCalls(() => Atomics.add(words, CALLS, 1))
lowerPriority(LEARNER_NICENESS)

const stepped = () => Atomics.add(words, STEPS, 1)
const server = instanceServer(await registerOwnModule(module), options, () => masked, { stepped, share: withSharedArrays })

function perform({ method, args }: Pick<Call, 'method' | 'args'> = { method: 'step', args: [] }): unknown {
  // Exiting the thread closes every instance, and ends the processes that the instances started.
  if (method === 'close') process.exit()
  const value: unknown = Reflect.get(server, method).apply(server, args)
  // The user's code may throw anything, also what no message can carry.
  return Array.isArray(value) ? value.map((notice: Notice) => ('thrown' in notice ? { ...notice, thrown: undefined } : notice)) : value
}

respond(link, { id, value: { offer: server.offer, rows: server.rows } satisfies Opened })
for (let turnedAtMs = 0; ;) {
  const answered = id
  id = (id + 1) | 0
  // Yield to the event loop as often as the learner thread does, so that the module's timers and callbacks run.
  if (performance.now() - turnedAtMs >= PROGRESS_INTERVAL_MS) {
    await nextTurn()
    turnedAtMs = performance.now()
  }
  while (Atomics.load(words, ASKED) === answered) Atomics.wait(words, ASKED, answered)
  try {
    const value = perform(receiveMessageOnPort(port as MessagePort)?.message[0])
    respond(link, value === undefined ? undefined : { id, value })
  } catch (error) {
    respond(link, failure(id, error))
  }
}

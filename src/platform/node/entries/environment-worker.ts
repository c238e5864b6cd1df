/**
 * Entry point of an environment thread (see modules/threaded). It creates its share of a custom module's instances, and sleeps between
 * requests.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { allocateActions, allocateBuffers } from '../../../envs/buffers.ts'
import { readInfo } from '../../../envs/infos/read.ts'
import { closeAtExit, watchCalls } from '../../../envs/life/instances.ts'
import { vectorOfInstances } from '../../../envs/registry.ts'
import type { FaultTeller } from '../../../envs/types.ts'
import { PROGRESS_INTERVAL_MS } from '../../../learn/limits.ts'
import { passPrintsOn } from '../../../util/prints.ts'
import { withSharedArrays } from '../../../util/threads/shared.ts'
import { LEARNER_NICENESS } from '../limits.ts'
import { registerOwnModule } from '../modules/own-module.ts'
import type { Created, FinalInfos, WorkerCalls, WorkerJob } from '../modules/threaded/protocol.ts'
import {
  ASKED,
  CALLS,
  type Call,
  ENDED,
  failure,
  type Link,
  OPENING,
  type Reply,
  RUNNING,
  respond,
  STEPS,
  setLife,
} from '../modules/transport/protocol.ts'
import { lowerPriority } from '../priority.ts'

const link = workerData as WorkerJob & Link
const { module, masked, options, first, words, port } = link
/** The id of the call in progress, or of the next call if none is in progress. */
let id = OPENING

const say = (reply: Reply) => port.postMessage(reply)

closeAtExit()
process.on('uncaughtExceptionMonitor', (error) => say(failure(id, error)))
process.on('exit', () => setLife(link, ENDED))
setLife(link, RUNNING)
passPrintsOn((printed) => say({ printed }))
watchCalls(() => Atomics.add(words, CALLS, 1))
lowerPriority(LEARNER_NICENESS)

const faults: FaultTeller | undefined =
  first === null ? undefined : { first, tell: (fault) => say({ fault }), stepped: () => Atomics.add(words, STEPS, 1) }
const vector = vectorOfInstances(await registerOwnModule(module), options, () => masked, faults)
const { observationSpace, actionSpace, actionMasks, team, movers } = vector
const rows = {
  ...withSharedArrays({ ...allocateBuffers(vector), actions: allocateActions(actionSpace, vector.count) }),
  masks: actionMasks && withSharedArrays(actionMasks),
  team: team && withSharedArrays(team),
  movers: movers && withSharedArrays(movers),
}

const calls: WorkerCalls = {
  reset: (seed) => vector.reset(seed, rows.observations),
  restart(flags) {
    vector.restart!(flags, rows.observations)
    return finalInfos((row) => flags[row]!)
  },
  saveState: () => vector.saveState!(),
  restoreState: (bytes) => vector.restoreState!(bytes),
  render: (row) => vector.render!(row),
  // Exiting the thread closes every instance, and ends the processes that the instances started.
  close: () => process.exit(),
}

function step(): FinalInfos | undefined {
  vector.step(rows.actions, rows)
  return finalInfos((row) => team?.over[row] ?? rows.terminated[row]! | rows.truncated[row]!)
}

/**
 * The final infos of the rows whose episode has ended (`flagOf` is 1), and every row's `goalInfo`, which hindsight replay needs to
 * recompute rewards. Returns undefined if there are none, which saves a message.
 */
function finalInfos(flagOf: (row: number) => number): FinalInfos | undefined {
  const found: FinalInfos[number][] = []
  for (let row = 0; row < vector.count; row += team?.agents ?? 1) {
    const info = flagOf(row) === 1 ? readInfo(vector.finalInfo!(row)) : undefined
    const goalInfo = vector.goalInfo!(row) || undefined
    if ((info ?? goalInfo) !== undefined) found.push([row, info, goalInfo])
  }
  return found.length === 0 ? undefined : found
}

/** Copies the action masks, the flags of multi-agent environments, and the players to move into shared memory. */
function shareFlags(): void {
  rows.masks?.observations.set(actionMasks!.observations)
  rows.masks?.finalObservations.set(actionMasks!.finalObservations)
  rows.team?.present.set(team!.present)
  rows.team?.absent.set(team!.absent)
  rows.team?.over.set(team!.over)
  rows.movers?.observations.set(movers!.observations)
  rows.movers?.finalObservations.set(movers!.finalObservations)
}

const [saves, draws] = [vector.saveState !== undefined, vector.render !== undefined]
respond(link, { id, value: { observationSpace, actionSpace, rows, saves, draws } satisfies Created })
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
    const call: Call | undefined = receiveMessageOnPort(port as MessagePort)?.message[0]
    const value = call === undefined ? step() : Reflect.get(calls, call.method)(...call.args)
    shareFlags()
    respond(link, value === undefined ? undefined : { id, value })
  } catch (error) {
    respond(link, failure(id, error))
  }
}

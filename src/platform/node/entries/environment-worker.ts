/**
 * Entry point of an environment thread (see modules/threaded). It creates its share of a custom module's instances, and sleeps between
 * requests.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { receiveMessageOnPort, workerData } from 'node:worker_threads'
import { readInfo } from '../../../envs/infos/read.ts'
import { closeAtExit, watchCalls } from '../../../envs/python/life/instances.ts'
import { vectorOfInstances } from '../../../envs/registry.ts'
import type { FaultTeller } from '../../../envs/types.ts'
import { PROGRESS_INTERVAL_MS } from '../../../learn/limits.ts'
import { passPrintsOn } from '../../../util/prints.ts'
import { LEARNER_NICENESS } from '../limits.ts'
import { registerOwnModule } from '../modules/own-module.ts'
import {
  ANSWERED,
  ASKED,
  CALLS,
  type Created,
  ENDED,
  type FinalInfos,
  LIFE,
  type Notice,
  type Request,
  RUNNING,
  type SharedRows,
  STEPS,
  type WorkerData,
} from '../modules/threaded/protocol.ts'
import { lowerPriority } from '../priority.ts'
import { plainError } from '../threads/thread-errors.ts'

const { module, masked, options, first, words, pulse, port } = workerData as WorkerData

const say = (notice: Notice) => port.postMessage(notice)
const fail = (error: unknown) => say({ kind: 'failed', error: plainError(error) })

function publish(place: number, value: number): void {
  Atomics.store(words, place, value)
  Atomics.notify(words, ANSWERED)
  Atomics.add(pulse, 0, 1)
  Atomics.notify(pulse, 0)
}

closeAtExit()
process.on('uncaughtExceptionMonitor', fail)
process.on('exit', () => publish(LIFE, ENDED))
publish(LIFE, RUNNING)
passPrintsOn((text) => say({ kind: 'printed', text }))
watchCalls(() => Atomics.add(words, CALLS, 1))
lowerPriority(LEARNER_NICENESS)

const faults: FaultTeller | undefined =
  first === null ? undefined : { first, tell: (message) => say({ kind: 'fault', message }), stepped: () => Atomics.add(words, STEPS, 1) }
const vector = vectorOfInstances(await registerOwnModule(module), options, () => masked, faults)
const { observationSpace, actionSpace, actionMasks, team, movers } = vector
let rows: SharedRows

function serve(request: Request | undefined): unknown {
  switch (request?.kind) {
    case undefined:
      vector.step(rows.actions, rows)
      return finalInfos((row) => team?.over[row] ?? rows.terminated[row]! | rows.truncated[row]!)
    case 'share':
      rows = request.rows
      return undefined
    case 'reset':
      return vector.reset(request.seed, rows.observations)
    case 'restart':
      vector.restart!(request.flags, rows.observations)
      return finalInfos((row) => request.flags[row]!)
    case 'save':
      return vector.saveState!()
    case 'restore':
      return vector.restoreState!(request.bytes)
    case 'render':
      return vector.render!(request.row)
    case 'close':
      // The exit closes every instance, and ends the processes that they started.
      return process.exit()
  }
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
const players = movers === undefined ? 1 : 2
say({ kind: 'answer', value: { observationSpace, actionSpace, agents: team?.agents ?? 1, players, saves, draws } satisfies Created })
for (let answered = 1, turnedAtMs = 0; ; answered = (answered + 1) | 0) {
  publish(ANSWERED, answered)
  // Yield to the event loop as often as the learner thread does, so that the module's timers and callbacks run.
  if (performance.now() - turnedAtMs >= PROGRESS_INTERVAL_MS) {
    await nextTurn()
    turnedAtMs = performance.now()
  }
  while (Atomics.load(words, ASKED) === answered) Atomics.wait(words, ASKED, answered)
  try {
    const value = serve(receiveMessageOnPort(port)?.message)
    shareFlags()
    if (value !== undefined) say({ kind: 'answer', value })
  } catch (error) {
    fail(error)
  }
}

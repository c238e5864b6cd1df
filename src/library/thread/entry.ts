/**
 * Entry point of the library's worker thread (thread.ts), which serves the functions in `calls`. Each function imports the code that it
 * needs on demand.
 */

import { type MessagePort, workerData } from 'node:worker_threads'
import type { PeerDaemon } from '../../daemon/contract.ts'
import { numberApart } from '../../envs/host/life/threads.ts'
import { statusOf } from '../../observe/status.ts'
import { serveCalls } from '../../platform/node/threads/serve-calls.ts'
import type { EvaluationTable } from '../../ports/evaluation-table.ts'
import type { TrainRequest } from '../../session/train/request.ts'
import { systemClock } from '../../util/system-clock.ts'
import type { Flags } from '../daemon.ts'
import type { PlayersJob } from '../players.ts'
import type { Job, JobResult, Loading } from '../results.ts'
import type { Notice } from './protocol.ts'
import type { Trained } from './training.ts'

/** How often the program gets a peer's status between events, in milliseconds. */
const STATUS_PERIOD_MS = 100

const say = (notice: Notice): void => (workerData as MessagePort).postMessage(notice)
const leaving = new AbortController()
let daemon: PeerDaemon | undefined
/** The reason of a `stop` call, kept because that call may arrive while the environment is loading and there is no daemon yet. */
let stopReason: string | undefined

function sayState(): void {
  const { dataDir, dashboard, invitation = null } = daemon!
  say({ state: { dataDir, dashboard, invitation, status: statusOf(daemon!) } })
}

const calls = {
  /** Resolves with null if training was stopped before it began. */
  async train(request: TrainRequest): Promise<Trained | null> {
    return (await import('./training.ts')).trainHere(request, leaving.signal, say)
  },

  /** Stops a running call of `train`, as Ctrl-C would. */
  leave: (): void => leaving.abort(),

  async start(flags: Flags): Promise<void> {
    daemon = await (await import('../daemon.ts')).loadedDaemon(flags)
    daemon.on((event) => {
      sayState()
      say({ event })
    })
    const tick = (): void => {
      sayState()
      systemClock.after(STATUS_PERIOD_MS, tick)
    }
    tick()
    if (stopReason !== undefined) void daemon.stop(stopReason)
    await daemon.start()
    sayState()
  },

  async stop(reason: string): Promise<void> {
    stopReason = reason
    await daemon?.stop(reason)
  },

  finished: (): PeerDaemon['finished'] => daemon!.finished,

  players: async (job: PlayersJob): Promise<EvaluationTable> =>
    (await import('../players.ts')).playersTable(job, (remark) => say({ remark })),

  async result(loading: Loading, job: Job): Promise<JobResult<Job>> {
    const { loadedResult } = await import('../results.ts')
    return loadedResult(loading, job, (remark) => say({ remark }))
  },
}

export type LibraryCalls = typeof calls

numberApart()
serveCalls(calls)

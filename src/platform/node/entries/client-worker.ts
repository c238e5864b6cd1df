/** Entry point of the thread in which a client of the environments' host runs (clients/thread.ts). Its instances close when it exits. */

import { workerData } from 'node:worker_threads'
import { watchCalls } from '../../../envs/host/life/instances.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { CALLS, enter } from '../clients/progress.ts'
import { type Calls, serveCalls } from '../threads/serve-calls.ts'

const CLIENTS = {
  check: () => import('../clients/check.ts'),
  sample: () => import('../clients/sample.ts'),
  'network check': () => import('../clients/network-check.ts'),
  evaluation: () => import('../clients/evaluation.ts'),
  play: () => import('../clients/play.ts'),
}

export type Client = keyof typeof CLIENTS
export type CallsOf<Name extends Client> = Awaited<ReturnType<Awaited<ReturnType<(typeof CLIENTS)[Name]>>['calls']>> & Calls

export interface ClientJob {
  readonly client: Client
  readonly progress: Int32Array
  /** The run's settings, for the clients that play its policy. */
  readonly settings?: LearnerSettings | undefined
}

const { client, progress, settings } = workerData as ClientJob
watchCalls((call) => {
  Atomics.add(progress, CALLS, 1)
  if (call !== undefined) enter(progress, call)
})
serveCalls(CLIENTS[client]().then<Calls>(({ calls }) => calls(progress, settings!)))

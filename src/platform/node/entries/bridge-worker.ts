/** Entry of the thread that owns the Python children of one bridged environment; it ends when the environment is closed. */
import { workerData } from 'node:worker_threads'
import type { BridgeThreadData } from '../../../envs/python/plan.ts'
import { serveBridge } from '../../../envs/python/serve.ts'

serveBridge(workerData as BridgeThreadData)

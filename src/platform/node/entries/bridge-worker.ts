/** Entry point of the thread that owns the child processes of one Python environment. The thread ends when the environment is closed. */
import { workerData } from 'node:worker_threads'
import type { BridgeThreadData } from '../../../envs/python/plan.ts'
import { serveBridge } from '../../../envs/python/serve.ts'

serveBridge(workerData as BridgeThreadData)

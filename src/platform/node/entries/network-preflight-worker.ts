/**
 * Entry point of the preflight thread, which tries out a custom network before a run starts. It builds the model and runs one forward and
 * one backward pass. A shared Int32 holds the current stage, so that the main thread can say where a hang or crash happened.
 */
import { workerData } from 'node:worker_threads'
import { tryOut } from '../../../engines/own-preflight.ts'
import { loadBackend } from '../../../engines/tfjs/backend.ts'
import type { BackendName, OwnModule } from '../../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { buildOwnNetwork, importNetworkModule } from '../own-network.ts'
import { enter } from '../preflight/protocol.ts'
import { serveCalls } from '../threads/serve-calls.ts'

const stage: Int32Array = workerData

const calls = {
  async load(module: OwnModule): Promise<null> {
    enter(stage, 'import')
    await importNetworkModule(module)
    return null
  },
  async build(module: OwnModule, like: NetworkSpec, seed: number, wanted: BackendName | undefined): Promise<NetworkSpec> {
    const network = await buildOwnNetwork(module, like, seed, (name) => enter(stage, name))
    enter(stage, 'load')
    const backend = await loadBackend(wanted)
    enter(stage, 'pass')
    tryOut(backend, network, module.file)
    return network
  },
}

export type NetworkPreflightCalls = typeof calls

serveCalls(calls)

/** The client that tries out a custom network before a run starts. It builds the model, and runs one forward and one backward pass. */
import { tryOut } from '../../../engines/own-preflight.ts'
import { loadBackend } from '../../../engines/tfjs/backend.ts'
import type { BackendName, OwnModule } from '../../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { buildOwnNetwork, importNetworkModule } from '../own-network.ts'
import { enter } from './progress.ts'

export const calls = (stage: Int32Array) => ({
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
})

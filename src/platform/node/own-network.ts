/**
 * Loads custom networks: a module file that the local user named, never a file that another peer named. The module's default export is a
 * function that takes a NetworkContext and returns a tf.LayersModel. The manifest holds the file's SHA-256, which ignores line endings, so
 * only peers with the same file train together.
 *
 * The initial weights depend only on the run's seed. The model is built on the plain CPU backend, which gives the same bits on every
 * machine, and Math.random is replaced by a seeded generator for initialisers that have no seed.
 */

import { basename, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { DEFAULT_ENGINE, engineWith } from '../../engines/capabilities.ts'
import { layout } from '../../engines/layout/layout.ts'
import { judge, networkModuleError, outputsNeeded, registerOwnModel } from '../../engines/own-models.ts'
import { loadBackend } from '../../engines/tfjs/backend.ts'
import { fileDigest } from '../../envs/identity/files/digest.ts'
import { isFileOf } from '../../envs/identity/files/listing.ts'
import { registerOwnModule } from '../../envs/loading/own-module.ts'
import { importFault } from '../../envs/loading/sources.ts'
import { describeDifference } from '../../learn/networks/difference.ts'
import type { EngineName, LearnerSettings, OwnModule } from '../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { searchBeside } from '../../util/tensorflow-installation.ts'

/** Reads the file synchronously, because its digest is part of the settings. Throws `network_module`. */
export function readNetworkModule(path: string): OwnModule {
  const file = resolve(path)
  try {
    return { file, version: fileDigest(file) }
  } catch (error) {
    throw networkModuleError(path, `it cannot be read (${messageOf(error)}).`)
  }
}

/**
 * Registers the custom environments and the custom network in this thread. A thread must call this before it builds anything. Throws
 * `environment_module`, `network_module` or `cannot_join`.
 */
export async function registerOwn(settings: Pick<LearnerSettings, 'modules' | 'networkModule' | 'network' | 'weightsSeed'>): Promise<void> {
  for (const module of settings.modules) await registerOwnModule(module)
  const { network, networkModule, weightsSeed } = settings
  if (network.own === undefined || networkModule === undefined || networkModule === null) return
  // Register the model under the manifest's digest, by which engines look it up. That may be any digest that `isFileOf` accepts.
  const here = await buildOwnNetwork({ ...networkModule, version: network.own.digest }, network, weightsSeed)
  const difference = describeDifference(layout(here).slices, layout(network).slices)
  if (difference === null) return
  const message = `Cannot take part in this run: ${difference}, though the modules are the same; what they import differs.`
  throw new GrapevineError('cannot_join', 'local', message, { field: 'network' })
}

/**
 * Prepares the network of a saved policy, and returns the engine that runs it. `path` is the value of --network. Throws `network_module` if
 * that module is missing, not needed, or not the one used in training.
 */
export async function registerSavedNetwork(network: NetworkSpec, path: string | null): Promise<EngineName> {
  const { own } = network
  if (own === undefined) {
    if (path === null) return DEFAULT_ENGINE
    throw networkModuleError(path, `the network of this policy is made of built-in layers; leave ${flag('network')} out.`)
  }
  if (path === null) {
    const message = `The network of this policy is a custom model (${own.id}); name the module that builds it with ${flag('network')}.`
    throw new GrapevineError('network_module', 'local', message)
  }
  const module = readNetworkModule(path)
  if (!isFileOf(module, own.digest)) throw networkModuleError(path, `it is not the file that this policy was trained with (${own.id}).`)
  await registerOwn({ modules: [], networkModule: module, network, weightsSeed: 0 })
  return engineWith('customModels')
}

type BuildModel = (context: unknown) => unknown

/** Returns the module's default export. Throws `network_module` if the import fails or that export is not a function. */
export async function importNetworkModule({ file }: OwnModule): Promise<BuildModel> {
  const exported: Readonly<Record<string, unknown>> = await import(pathToFileURL(file).href).catch((error: unknown) => {
    throw networkModuleError(file, importFault(error))
  })
  if (typeof exported.default === 'function') return exported.default as BuildModel
  const names = Object.keys(exported)
  const there = names.length === 0 ? 'it exports nothing' : `it exports ${names.join(', ')}`
  throw networkModuleError(file, `its default export must be a function that returns a tf.LayersModel, and ${there}.`)
}

/**
 * Builds the model with the inputs and outputs of `like`, registers it with this thread's engines, and returns its spec. `onStage` is
 * called before each stage that runs the user's code.
 */
export async function buildOwnNetwork(
  module: OwnModule,
  like: NetworkSpec,
  seed: number,
  onStage: (stage: 'import' | 'build') => void = () => undefined,
): Promise<NetworkSpec> {
  searchBeside(module.file)
  const { tf } = await loadBackend('cpu')
  onStage('import')
  const build = await importNetworkModule(module)
  onStage('build')
  const context = { tf, observationShape: [...like.input], outputs: { ...outputsNeeded(like) }, seed }
  const made = await withSeededMathRandom(seed, async () => {
    try {
      return await build(context)
    } catch (error) {
      throw networkModuleError(module.file, `its function threw "${messageOf(error)}".`)
    }
  })
  const own = judge(tf, made, like, { id: idOf(module.file), digest: module.version, file: module.file })
  registerOwnModel(own)
  return own.spec
}

async function withSeededMathRandom<T>(seed: number, work: () => Promise<T>): Promise<T> {
  const before = Math.random
  const random = seededRandom(seed, 'own network')
  Math.random = () => random.uniform()
  try {
    return await work()
  } finally {
    Math.random = before
  }
}

/** The model's id: "./networks/my-model.ts" gives "my-model". */
function idOf(file: string): string {
  return (
    basename(file)
      .replace(/\.[^.]*$/, '')
      .replace(/[^A-Za-z0-9_.-]/g, '-') || 'model'
  )
}

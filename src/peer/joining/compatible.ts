/**
 * Checks whether this peer can take part in a run, before anything is allocated. It throws `cannot_join` (fault local) for the first
 * manifest field that it cannot satisfy, with a one-sentence reason and the name in `field`.
 *
 * The manifest holds the settings that all peers of a run share. A `program` is a user's own training loop.
 */

import { ROBUST_RULES } from '../../average/combine.ts'
import { needsTrust } from '../../cooperation/manifest.ts'
import { ENGINES, engineWith } from '../../engines/capabilities.ts'
import { layout } from '../../engines/layout/layout.ts'
import type { EnvironmentSpec } from '../../envs/contract/types.ts'
import { optionsHere, requireNamed } from '../../envs/identity/arguments/arguments.ts'
import { isFileOf } from '../../envs/identity/files/listing.ts'
import { sealedNames } from '../../envs/identity/privacy/arguments.ts'
import { lentName, sourceOf } from '../../envs/identity/source.ts'
import { namingFlags } from '../../envs/python/tasks/naming.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { asTrained } from '../../envs/rehearsal/fit/upgrade-players.ts'
import { wrapperIds } from '../../envs/wrappers/wrap.ts'
import { ALGORITHMS } from '../../learn/algorithms/registry.ts'
import { gameFaults } from '../../learn/games-support.ts'
import { hyperparameterFaults } from '../../learn/hyperparameters.ts'
import { MAX_FOREIGN_SHARE } from '../../learn/limits.ts'
import { networkFault } from '../../learn/networks/fit.ts'
import { spaceFaults } from '../../learn/search/ranges.ts'
import { sharesAll } from '../../learn/sharing/sharing.ts'
import { sharingFault } from '../../learn/sharing-support.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { againWith, type CommandSettings } from '../../settings/machines/commands.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { strategyNames } from '../../settings/strategy-names.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { listed } from '../../util/listed.ts'
import { CODEC_FORMS, readCodecName } from '../../wire/codec-names.ts'
import { type Edit, withEdit } from '../../wire/edit.ts'
import type { Manifest, RunManifest } from '../../wire/manifest.ts'
import { partnerFault, strategyNamed } from '../gossip/snapshots/strategies/registry.ts'
import type { ChangedFiles } from '../run/run.ts'
import { memoryFault } from './memory-need.ts'
import { cannotJoin, checkProgram } from './program-run.ts'
import { changedFiles, environmentFault, sealedFault } from './same-environment.ts'

/** How many hex digits of a digest are shown, enough for a user to tell two files apart. */
const SHOWN_DIGEST_DIGITS = 12

type Own = CommandSettings & Pick<PeerSettings, 'maxMemoryBytes' | 'memoryLimitBytes' | 'allowPython' | 'engine' | 'program'>

/**
 * Returns the environment's registry entry, or null for a custom training loop. Throws `cannot_join`. `stored` is true if the manifest
 * comes from this machine's data folder, in which case running its Python environment was already allowed.
 */
export function checkCompatible(manifest: Manifest, settings: Own, stored?: boolean): EnvironmentSpec
export function checkCompatible(manifest: RunManifest, settings: Own, stored?: boolean): EnvironmentSpec | null
export function checkCompatible(manifest: RunManifest, settings: Own, stored = false): EnvironmentSpec | null {
  if (manifest.program) {
    checkProgram(manifest, settings.program)
    checkMemory(manifest, settings, stored)
    checkAveraging(manifest)
    return null
  }
  if (settings.program !== null)
    throw cannotJoin(
      'program',
      `a built-in learner trains it (${manifest.environment.id} with ${manifest.algorithm.id}), and here your training loop does`,
    )
  const environment = checkEnvironment(manifest, settings, stored)
  const { id, hyperparameters } = manifest.algorithm
  if (!ALGORITHMS.some((known) => known === id)) {
    throw cannotJoin('algorithm', `algorithm ${id} is not known here (${ALGORITHMS.join(', ')} are)`)
  }
  const [fault] = hyperparameterFaults(id, hyperparameters)
  if (fault !== undefined) throw cannotJoin('algorithm', `its settings are not valid here: ${fault.replace(/\.$/, '')}`)
  const [unsearchable] = manifest.search === undefined ? [] : spaceFaults(id, manifest.search)
  if (unsearchable !== undefined) throw cannotJoin('search', unsearchable)
  checkExperience(manifest, settings.trust || stored || ('join' in settings.run && settings.run.secret !== undefined))
  const unknown = manifest.wrappers.find((wrapper) => !wrapperIds().includes(wrapper.id))
  if (unknown !== undefined) throw cannotJoin('wrappers', `wrapper ${unknown.id} is not known here (${wrapperIds().join(', ')} are)`)
  checkOwnModel(manifest.network, settings)
  if (manifest.environment.players !== undefined) checkGame(manifest)
  checkNetwork(manifest, settings, stored)
  checkAveraging(manifest)
  return environment
}

/**
 * Like `checkCompatible` for a stored run, but returns a change of the environment's files instead of throwing, because the user may accept
 * it. `manifest` includes the run's last `edit`. Other arguments or spaces still throw, since the policy and its returns would not fit them.
 */
export function checkResumable(
  manifest: Manifest,
  settings: Own,
  edit: Edit | undefined,
): { readonly environment: EnvironmentSpec; readonly changed: ChangedFiles | undefined } {
  const here = settings.program === null ? namedEnvironment(manifest, settings, true) : null
  const changed = here === null ? undefined : ofEnvironment(() => changedFiles(manifest, here, settings, edit !== undefined))
  return { environment: checkCompatible(withEdit(manifest, changed?.files), settings, true), changed }
}

function checkGame({ algorithm, wrappers, network }: Manifest): void {
  const [fault] = gameFaults({ algorithm: algorithm.id, wrappers: wrappers.map(({ id }) => id), recurrent: network.memory !== undefined })
  if (fault !== undefined) throw cannotJoin('algorithm', `it is a game whose settings are not valid here: ${fault.replace(/\.$/, '')}`)
}

function checkAveraging({ averaging }: Pick<RunManifest, 'averaging'>): void {
  const { strategy, partner, codec, robust } = averaging
  if (!strategyNames().includes(strategy))
    throw cannotJoin('averaging', `strategy ${strategy} is not known here (${strategyNames().join(', ')} are)`)
  const choices = partnerFault(strategyNamed(strategy), partner)
  if (choices !== null) throw cannotJoin('averaging', `partner rule ${partner} of ${strategy} is not known here (${choices} are)`)
  if (readCodecName(codec) === null) throw cannotJoin('averaging', `codec ${codec} is not known here (${CODEC_FORMS.join(', ')} are)`)
  if (!ROBUST_RULES.some((rule) => rule === robust))
    throw cannotJoin('averaging', `robust rule ${robust} is not known here (${ROBUST_RULES.join(', ')} are)`)
}

function checkEnvironment(manifest: Manifest, settings: Own, stored: boolean): EnvironmentSpec {
  const environment = namedEnvironment(manifest, settings, stored)
  const fault = ofEnvironment(() => environmentFault(manifest, environment, settings, stored))
  if (fault !== null) throw otherTask(fault.reason, stored, fault.isInFiles ? 'environment_files' : undefined)
  return environment
}

/** A resume on another task is a refusal of the user's command, which `data.isRefusal` says for the exit code. */
function otherTask(reason: string, stored: boolean, obstacle?: string): GrapevineError {
  const { code, fault, message, data } = cannotJoin('environment', reason, obstacle)
  return new GrapevineError(code, fault, message, { ...data, ...(stored && { isRefusal: true }) })
}

/** The run's environment on this machine, once the user has named and allowed all that it needs. */
function namedEnvironment(manifest: Manifest, settings: Own, stored: boolean): EnvironmentSpec {
  const { id } = manifest.environment
  const named = 'newRun' in settings.run && settings.run.newRun.asked.given.env !== undefined ? settings.run.newRun.environment : id
  if (named !== id) {
    const { held = [] } = manifest.environment.origin ?? {}
    const again = held.length === 0 ? '' : `a call of train gave it ${listed(held)} as part of its code, so repeat that call, or `
    throw cannotJoin('environment', `it trains ${id}, not ${named}; ${again}for a new run, give another ${flag('data-dir')}`)
  }
  const misgiven = sealedFault(manifest, settings, stored)
  if (misgiven !== null) throw otherTask(misgiven, stored)
  // A JavaScript module is loaded with all its options, so it is not registered while one of them is sealed.
  if (!sourceOf(id).inPython && sealedNames(manifest.environment.options).length > 0) checkNamed(manifest, settings, stored)
  let environment: EnvironmentSpec
  try {
    environment = findEnvironment(id, optionsHere(manifest.environment, settings.environmentOptions))
  } catch {
    const command = 'newRun' in settings.run ? '' : `: ${againWith(settings, { env: 'MODULE' })}`
    const loaded = settings.modules.find(({ untried }) => untried === undefined)
    const why =
      loaded === undefined
        ? `environment ${id} is not registered here (a custom environment needs ${flag('env', 'MODULE')})`
        : `it trains ${id}, and ${lentName(loaded.file) ?? loaded.file} is another environment; name the run's`
    throw cannotJoin('environment', why + command, 'environment_missing')
  }
  if (sourceOf(id).inPython) checkBridged(manifest, settings, stored)
  return environment
}

function checkExperience(manifest: Manifest, trust: boolean): void {
  if (manifest.experience === undefined) return
  const { share } = manifest.experience
  if (!sharesAll(share) && share > MAX_FOREIGN_SHARE)
    throw cannotJoin('experience', `a share of ${share} of others' experience is over ${MAX_FOREIGN_SHARE}`)
  const fault = sharingFault(manifest.algorithm.id, manifest.algorithm.hyperparameters, share)
  if (needsTrust(manifest) && !trust)
    throw cannotJoin(
      'experience',
      `every peer of it decides what the others learn from (${flag('share-experience', 'all')}); join with the invite token that grapevine invite prints, or if you know them all, add ${flag('trust', true)}`,
      'trust',
    )
  if (fault !== null) throw cannotJoin('experience', `its experience cannot be shared here: ${fault.replace(/\.$/, '')}`)
}

/** Checks that the user has given all that the run's environment needs, and that a manifest cannot supply. */
function checkNamed({ environment }: Manifest, settings: Own, stored: boolean): void {
  try {
    // Throws `unnamed` if the manifest refers to something that may be loaded only if this machine's user names it too.
    requireNamed(environment, settings.environmentOptions, stored)
  } catch (error) {
    const reason = messageOf(error).replace(/\.$/, '')
    if (!(error instanceof GrapevineError && error.code === 'unnamed')) throw cannotJoin('environment', reason)
    const who = stored ? 'name it again' : 'if you have it, and trust it, name it yourself'
    const flags = namingFlags(error, stored && settings.dataDir !== null ? [settings.dataDir] : [])
    throw cannotJoin(
      'environment',
      `${reason}; ${who}: ${againWith(settings, flags)}`,
      sourceOf(environment.id).inPython ? 'python' : undefined,
    )
  }
}

/** Checks that the user allows the run's Python environment. This must happen before any Python is started. */
function checkBridged(manifest: Manifest, settings: Own, stored: boolean): void {
  checkNamed(manifest, settings, stored)
  if (settings.allowPython || stored) return
  const { id } = manifest.environment
  throw cannotJoin(
    'environment',
    `environment ${id} runs in Python, which a run of others may start here only with ${flag('allow-python', true)}`,
    'python',
  )
}

/** A run with a custom model requires exactly the same module file on this machine. */
function checkOwnModel({ own }: NetworkSpec, { networkModule, engine }: Pick<PeerSettings, 'networkModule' | 'engine'>): void {
  const short = (digest: string) => digest.slice(0, SHOWN_DIGEST_DIGITS)
  if (own === undefined) {
    if (networkModule === null) return
    throw cannotJoin(
      'network',
      `its network is made of built-in layers there and the module of ${flag('network')} here; leave ${flag('network')} out`,
    )
  }
  const theirs = `module ${own.id} (digest ${short(own.digest)})`
  if (networkModule === null)
    throw cannotJoin('network', `its network is a model of ${theirs}, which is missing here; name its file with ${flag('network')}`)
  if (!isFileOf(networkModule, own.digest))
    throw cannotJoin(
      'network',
      `its network is a model of ${theirs} there, and the file of ${flag('network')} differs here (digest ${short(networkModule.version)})`,
    )
  if (!ENGINES[engine].customModels)
    throw cannotJoin('network', `its network is a model of ${theirs}, which needs ${flag('engine', engineWith('customModels'))}`)
}

function checkNetwork(manifest: Manifest, settings: Own, stored: boolean): void {
  try {
    layout(manifest.network)
  } catch (error) {
    throw cannotJoin('network', `its network cannot be built: ${messageOf(error)}`)
  }
  checkMemory(manifest, settings, stored)
  const { environment } = manifest
  // The run's environment options, with those that each machine may choose for itself.
  const options = optionsHere(environment, settings.environmentOptions)
  const fault = ofEnvironment(() => networkFault(manifest, environment.id, asTrained(environment, options)))
  if (fault !== null) throw cannotJoin('network', fault)
}

function checkMemory(manifest: RunManifest, settings: Own, stored: boolean): void {
  const fault = memoryFault(manifest, settings, stored)
  if (fault !== null) throw cannotJoin('network', fault, 'memory')
}

/** Runs `check`, and turns anything that it throws into `cannot_join` for the environment. */
function ofEnvironment<Fault>(check: () => Fault): Fault {
  try {
    return check()
  } catch (error) {
    throw cannotJoin('environment', error instanceof Error ? error.message.replace(/\.$/, '') : String(error))
  }
}

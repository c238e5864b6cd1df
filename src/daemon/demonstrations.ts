/**
 * Implements `--demonstrations` in a daemon. The peer that creates a run validates the demonstrations before its learner is built, and
 * trains the initial policy by behaviour cloning before anyone can join. That peer keeps a copy of the demonstrations in its data folder,
 * which an off-policy learner reloads after a resume. Fails with `demonstrations`.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { equals as equalBytes } from 'uint8arrays/equals'
import { offsetsIn } from '../envs/contract/options/offsets.ts'
import { hasTrials } from '../envs/contract/options/trials.ts'
import { refusal } from '../envs/host/grants.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { findEnvironment } from '../envs/registry.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { inOrderOf, probeSpaces } from '../envs/rehearsal/fit/spaces.ts'
import { criticOnlyParts } from '../envs/wrappers/critic-only.ts'
import { unmendedParts } from '../envs/wrappers/holes.ts'
import { normalisationOf } from '../learn/defaults/normalisers.ts'
import { lacksParts, withStandIns } from '../learn/demonstrations/critic-only.ts'
import { stepsOf } from '../learn/demonstrations/items.ts'
import { MAX_FILE_BYTES } from '../learn/demonstrations/limits.ts'
import { readEpisodes, type Spaces } from '../learn/demonstrations/read.ts'
import { wrapEpisodes } from '../learn/demonstrations/wrapped.ts'
import { limitsOf } from '../learn/instance-limits.ts'
import { actorSpaces } from '../learn/networks/actor-alone.ts'
import type { Survey } from '../learn/task.ts'
import type { PeerEvent } from '../observe/events.ts'
import { mean, plural } from '../observe/format.ts'
import type { PeerPorts, Run } from '../peer/run/run.ts'
import { registerOwn } from '../platform/node/own-network.ts'
import type { Demonstration } from '../ports/demonstrations.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Replica } from '../ports/replica.ts'
import { readDemonstrations } from '../saved/demonstrations.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { digitsOf } from '../store/numbered-files.ts'
import { assignedName, byCaller, flag } from '../util/advice.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { product } from '../util/shapes.ts'

/** If the environment has no time limit, the cloned policy's episodes are truncated at this multiple of the longest demonstration. */
const LONGEST_EPISODE_TIMES = 10

const copyName = (run: string) => `demonstrations/${digitsOf(run)}.npz`

interface Context {
  readonly settings: PeerSettings
  readonly ports: Pick<PeerPorts, 'storage' | 'workers'>
  readonly signal: AbortSignal
  readonly warn: (code: string, message: string) => void
}

interface Checked {
  readonly bytes: Uint8Array
  readonly episodes: readonly Demonstration[]
  readonly spaces: Spaces
  readonly settings: LearnerSettings
}

export class Demonstrations {
  readonly #context: Context
  /** A new run's validated demonstrations, until `clone` has used them. */
  #pending: Checked | null = null

  constructor(context: Context) {
    this.#context = context
  }

  /**
   * Validates the demonstrations, and adds them to the learner's settings if its batches include them. `run` is the id of an existing run,
   * or null while one is being created. Implements `PeerPorts.withDemonstrations`.
   */
  readonly forLearner = async (settings: LearnerSettings, run: string | null): Promise<LearnerSettings> => {
    const source = this.#context.settings.demonstrations
    const replays = Number(settings.algorithm.hyperparameters.demonstrationShare) > 0
    if (source === undefined && (run === null || !replays)) return settings
    try {
      const given =
        source === undefined ? null : await readDemonstrations(source, settings.environment.options.python, this.#context.signal)
      const bytes = run === null ? given : await this.#kept(run, given)
      if (bytes === null) return settings
      const { decodeNpz } = await import('../store/formats/npz.ts')
      const spaces = spacesOf(settings)
      const warn = (text: string) => this.#context.warn('demonstrations', `In the demonstrations, ${text}.`)
      // The limit on episodes applies when a run is created. An existing run must be able to go on with those that it has kept.
      const options = run === null ? { warn, isReplayed: replays } : { maxEpisodes: Number.POSITIVE_INFINITY }
      const file = decodeNpz(bytes, MAX_FILE_BYTES, spaces.offsets !== undefined)
      const parts = criticOnlyParts(settings.wrappers)
      const isPartial = lacksParts(file, spaces, parts)
      const { observationBytes = product(settings.network.input) * Float32Array.BYTES_PER_ELEMENT } = settings.algorithm
      const read = readEpisodes(file, isPartial ? actorSpacesOf(settings) : spaces, observationBytes, options)
      const episodes = isPartial ? withStandIns(read, spaces.observationSpace, parts, this.#rehearsed()?.ranges) : read
      const { lacksRewards } = episodes[0]!
      const imitates = Number(settings.algorithm.hyperparameters.imitationUpdates) > 0
      if (run === null && replays && (lacksRewards || isPartial)) warn(unvaluedText(isPartial, imitates, settings.algorithm.id))
      if (run === null) this.#pending = { bytes, episodes, spaces, settings }
      const replayed = isPartial ? episodes.map((episode) => ({ ...episode, lacksRewards: true as const })) : episodes
      return replays && (imitates || !replayed[0]!.lacksRewards) ? withReplayed(settings, replayed, spaces) : settings
    } catch (error) {
      this.#context.signal.throwIfAborted()
      if (error instanceof GrapevineError) throw error
      // Name no file for `grapevine.train`, which passes its demonstrations through a temporary file.
      const where = source === undefined ? ` in ${copyName(run!)} of the data folder` : byCaller({ shell: ` in ${source}`, train: '' })
      throw new GrapevineError('demonstrations', 'local', `Cannot learn from the demonstrations${where}: ${messageOf(error)}.`)
    }
  }

  /** Gives a new run's learner the cloned policy. Returns the `cloned` event, or null if there were no demonstrations. */
  async clone({ id, learner }: Run): Promise<PeerEvent | null> {
    const checked = this.#pending
    if (checked === null) return null
    this.#pending = null
    const replica = await this.#fit(checked, (await learner.snapshot()).parameters)
    await learner.adopt(replica)
    await this.#context.ports.storage.write(copyName(id), checked.bytes)
    const { episodes } = checked
    const { lacksRewards } = episodes[0]!
    const total = episodes.reduce((sum, { rewards }) => rewards.reduce((a, b) => a + b, sum), 0)
    const demonstrated = lacksRewards ? Number.NaN : total / episodes.length
    const returnMean = await this.#evaluate(checked, replica)
    const reached = returnMean === null ? '' : `; its own ${lacksRewards ? 'mean return ' : ''}is ${mean(returnMean)}`
    const shown = lacksRewards
      ? `${plural(stepsOf(episodes), 'step')} without rewards`
      : `${plural(episodes.length, 'episode')} with a mean return of ${mean(demonstrated)}`
    const message = `Cloned the policy from ${shown}${reached}.`
    return { event: 'cloned', episodes: episodes.length, steps: stepsOf(episodes), demonstrated, returnMean, message }
  }

  #rehearsed(): Survey | null | undefined {
    const { run } = this.#context.settings
    return 'newRun' in run ? run.newRun.survey : null
  }

  /** The demonstrations with which an existing run was created. Throws if `given` differs from them. */
  async #kept(run: string, given: Uint8Array | null): Promise<Uint8Array | null> {
    const kept = await this.#context.ports.storage.read(copyName(run))
    if (given !== null && (kept === null || !equalBytes(kept, given))) {
      const began = kept === null ? 'has none' : 'began with others'
      throw new Error(
        `the run in this data folder ${began}; leave ${flag('demonstrations')} out to continue it, or give another ${flag('data-dir')}`,
      )
    }
    if (kept === null)
      this.#context.warn(
        'demonstrations',
        `${copyName(run)} is missing in the data folder, so this run continues without its demonstrations.`,
      )
    return kept
  }

  /** Runs behaviour cloning in this thread, which has nothing else to do yet. */
  async #fit(checked: Checked, initial: Float32Array): Promise<Replica> {
    const [{ clonePolicy }, { createEngine }] = await Promise.all([
      import('../learn/demonstrations/clone.ts'),
      import('../engines/create.ts'),
    ])
    const { run } = this.#context.settings
    await registerOwn({ ...checked.settings, modules: [] })
    const engine = await createEngine(checked.settings.engine, {
      backend: checked.settings.backend,
      deterministic: checked.settings.deterministic,
    })
    const cloning = clonePolicy({ ...checked, engine, initial, keepsLogStd: 'newRun' in run && run.newRun.logStdInit !== undefined })
    for (;;) {
      const { done, value } = cloning.next()
      if (done) return value
      await nextTurn()
      this.#context.signal.throwIfAborted()
    }
  }

  /** The cloned policy's greedy return. Returns null if no further instance is granted, or if that instance fails. */
  async #evaluate({ settings, episodes }: Checked, replica: Replica): Promise<number | null> {
    const { ports, signal, warn } = this.#context
    if (refusal('evaluation', limitsOf(settings), Boolean(this.#context.settings.evalEvery)) !== null) return null
    const { id, options } = settings.environment
    const { maxEpisodeSteps: limit = findEnvironment(id, options).maxEpisodeSteps } = options
    const longest = episodes.reduce((most, { rewards }) => Math.max(most, rewards.length), 0)
    const limited = limit === null ? { ...options, maxEpisodeSteps: LONGEST_EPISODE_TIMES * longest } : options
    const evaluator = ports.workers.evaluator({ ...settings, environment: { id, options: limited } })
    const stop = () => void evaluator.stop()
    signal.addEventListener('abort', stop)
    try {
      return (await evaluator.evaluate(replica, settings.weightsSeed)).deterministic
    } catch (error) {
      signal.throwIfAborted()
      warn('demonstrations', `The cloned policy could not be evaluated, and training begins all the same: ${messageOf(error)}`)
      return null
    } finally {
      signal.removeEventListener('abort', stop)
      await evaluator.stop()
    }
  }
}

/** Says why an off-policy algorithm learns no values from the demonstrations. */
function unvaluedText(isPartial: boolean, imitates: boolean, algorithm: string): string {
  const [why, missing] = isPartial
    ? [`the keys in ${assignedName('criticOnly')} are missing`, 'those keys']
    : ['there is no array "rewards"', 'rewards']
  return `${why}, so they are only ${imitates ? 'imitated' : 'cloned'}; with ${missing}, ${algorithm} would also learn values from them`
}

function actorSpacesOf(settings: LearnerSettings): Spaces {
  const { id, options } = settings.environment
  const ofActor = inOrderOf(actorSpaces(probeSpaces(id, options).spaces, settings.wrappers), id, options)
  return spacesOf({ ...settings, environment: { ...settings.environment, options: ofActor } })
}

/** The spaces of the learner's environment. Throws if that kind of environment does not support demonstrations. */
export function spacesOf({ environment: { id, options }, wrappers }: LearnerSettings): Spaces {
  const one = sourceOf(id).kind === 'program' || hasTrials(options) ? null : describedVector(id, options)
  if (one === null || one.count > 1 || one.movers !== undefined)
    throw new Error(
      `they are not supported with several agents, games, trials or agents that a program drives; leave ${flag('demonstrations')} out`,
    )
  const { observationSpace, actionSpace, actionMasks } = one
  const { storedSpaces, maxEpisodeSteps } = findEnvironment(id, options)
  const offsets = offsetsIn(options)
  const ofWrapper = wrappers.find((wrapper) => wrapper.id === 'timeLimit')?.options.steps
  const limits = [options.maxEpisodeSteps ?? maxEpisodeSteps, ofWrapper].filter((limit) => typeof limit === 'number')
  const timeLimit = limits.length === 0 ? null : Math.min(...limits)
  return {
    observationSpace,
    actionSpace,
    masked: actionMasks !== undefined,
    stored: storedSpaces?.[0],
    timeLimit,
    finiteParts: unmendedParts(observationSpace, wrappers),
    ...(offsets.length > 0 && { offsets }),
  }
}

/** Adds the demonstrations to an off-policy learner's settings, so that it includes them in its batches. */
export function withReplayed(settings: LearnerSettings, episodes: readonly Demonstration[], spaces: Spaces): LearnerSettings {
  const { id, hyperparameters } = settings.algorithm
  if (spaces.masked && episodes[0]!.masks === null)
    throw new Error(`this environment has action masks, which ${id} needs for each step; add the array "action_masks"`)
  return {
    ...settings,
    demonstrations: wrapEpisodes(episodes, spaces, settings, normalisationOf(id, hyperparameters) === 'deferred').replayed(),
  }
}

/**
 * Saves what a peer needs to resume after any kind of exit: its learner's checkpoints, its ledger, and other peers' addresses. A failed write, as on a
 * full disk, is reported as a warning and retried at the next interval; it does not end the run. The last checkpoint has
 * no next interval, so it is tried without its replay buffer and in another place, and `saveLast` says what became of it.
 *
 * A checkpoint's `facts` are its metadata, in which `version` is the update count. `sealTensors` encodes a file with a checksum.
 */

import { hasTrials } from '../envs/contract/options/trials.ts'
import { savedReturnMean, savedReturns } from '../learn/collect/episodes.ts'
import { EQUAL_WITHIN_ERRORS } from '../learn/games/limits.ts'
import { meanAndError } from '../learn/search/rule.ts'
import { normalisersOf, RUN_TIME_FIELD, replicaState, savedCounters } from '../learn/state.ts'
import type { PeerEvent } from '../observe/events.ts'
import type { LearnerState, Replica } from '../ports/replica.ts'
import type { Storage } from '../ports/storage.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { saveAddresses } from '../store/addresses.ts'
import { type Checkpoint, type CheckpointFacts, checkpointFile, type Evaluated } from '../store/checkpoint-file.ts'
import { CheckpointWriter, loadBest, loadCheckpoint, readCheckpoint, startName } from '../store/checkpoints.ts'
import { MAX_CHECKPOINT_BYTES } from '../store/limits.ts'
import { digitsOf } from '../store/numbered-files.ts'
import { within } from '../util/deadline.ts'
import { messageOf } from '../util/errors.ts'
import { turns } from '../util/turns.ts'
import type { RunManifest } from '../wire/manifest.ts'
import type { BestStore } from './evaluating/best.ts'
import type { Policy } from './evaluating/referee.ts'
import type { RunLedger } from './ledger/ledger.ts'
import { isDiskFull, LedgerSaver } from './ledger/saver.ts'
import { ADDRESSES_PERIOD_MS, LAST_SAVE_MS, LEDGER_PERIOD_MS, SETTLE_MS } from './limits.ts'
import type { PeerPorts, Run } from './run/run.ts'

/** The largest total size of a checkpoint's arrays. It leaves 16 MiB for the header. */
const MAX_STATE_BYTES = MAX_CHECKPOINT_BYTES - 16 * 1_048_576

/**
 * A last checkpoint whose arrays have more bytes than this is first written without its replay buffer. Writing it may take seconds, in
 * which a scheduler or a launcher may kill the peer.
 */
const QUICK_STATE_BYTES = 64 * 1_048_576

/** What became of a last checkpoint that is not in the data folder: it is in another `folder`, or nowhere. `reason` has whole sentences. */
export type Unsaved =
  { readonly reason: string; readonly folder: string } | { readonly reason: string; readonly isLate: boolean; readonly savedSteps: number }

/** An encoded checkpoint. `slack` is the margin within which two mean returns count as equal when the best checkpoint is chosen. */
interface Sealed {
  readonly bytes: readonly Uint8Array[]
  readonly facts: CheckpointFacts
  readonly slack: number
  readonly hasReplay: boolean
}

export interface KeeperOptions {
  readonly run: Run
  readonly ports: Pick<PeerPorts, 'clock' | 'storage' | 'workers' | 'network'>
  readonly settings: Pick<PeerSettings, 'checkpointMs' | 'checkpointReplay'>
  /** A number that rises at each restart of this peer. */
  readonly incarnation: number
  /** True if evaluations choose the best policy. */
  readonly evaluates?: boolean
  /** Whether only sampled actions beat the baselines, or undefined until this peer has compared its policy with them. */
  readonly needsSampling?: () => boolean | undefined
  /** The addresses of other peers, through which this one can rejoin. */
  readonly addresses: () => readonly string[]
  readonly ledger?: RunLedger
  /** How many steps, of all peers, the weights have learned from. A resumed peer uses that to tell whether it has fallen behind. */
  readonly learned?: () => CheckpointFacts['learned']
  /** The run's elapsed time, for schedules that follow the clock. Absent or null if the run has none. */
  readonly runClock?: { readonly elapsedMs: number } | null
  /** The path of a stored file, for messages. */
  readonly pathOf: (name: string) => string
  /** Lets `save` write into a new data folder in another place, and resolves with its path. */
  readonly rescue?: (save: (storage: Storage) => Promise<void>) => Promise<string>
  readonly emit: (event: PeerEvent) => void
}

/**
 * If an environment step takes at least this many milliseconds, all checkpoints include the replay buffer by default, because refilling the
 * buffer would take far longer than saving it.
 */
const SLOW_STEP_MS = 2

/** Whether the run has a replay buffer that its last checkpoint should hold. */
export function keepsReplay({ learner }: Run, { checkpointReplay }: KeeperOptions['settings']): boolean {
  return checkpointReplay !== false && 'replay/size' in learner.progress().statistics
}

export class Keeper implements BestStore {
  readonly #options: KeeperOptions
  readonly #writer: CheckpointWriter
  readonly #ledger: LedgerSaver | undefined
  readonly #ending = new AbortController()
  #loop: Promise<void> | null = null
  /** The addresses that were saved last. */
  #known = ''
  /** The update and step counts of the last checkpoint, and whether its policy needs sampled actions. */
  #saved = { version: -1, steps: -1, updates: -1, learnedSteps: 0, needsSampling: false }
  readonly #inTurn = turns()
  #last: Promise<Unsaved | null> | null = null
  /** True while a checkpoint waits for the learner, and not for the disk. */
  #awaitsLearner = false
  /** True once the run has reached its goal or limit, and trains no more. */
  #isFinished = false
  /** A best policy that could not be written. It is tried again with the last checkpoint. */
  #unsavedBest: Pick<Sealed, 'bytes' | 'facts'> | null = null
  #learnerFailed = false
  #replayFits = true
  /** Whether the last checkpoint has a replay buffer that holds steps. */
  #hasReplay: boolean

  constructor(options: KeeperOptions) {
    this.#options = options
    this.#hasReplay = options.settings.checkpointReplay !== false && Boolean(options.run.learner.progress().statistics['replay/size'])
    this.#writer = new CheckpointWriter(options.ports.storage, options.run.id, options.evaluates)
    this.#ledger = options.ledger && new LedgerSaver(options.ledger, options.ports.storage, options.run.id)
    options.run.learner.failed.catch(() => {
      this.#learnerFailed = true
    })
  }

  /** Saves a checkpoint now, and then periodically. */
  start(): void {
    this.#loop ??= this.#run(this.#ending.signal)
  }

  /** Saves a checkpoint after any save in progress, and resolves with null. After a failure it warns, and resolves with the cause. */
  async checkpoint(): Promise<string | null> {
    try {
      await this.#inTurn(() => this.#save(this.#replayIsRegular(), this.#ending.signal))
      return null
    } catch (error) {
      const cause = messageOf(error)
      // A failed learner is reported by its owner, which ends the run. A save that fails during shutdown is followed by the last one.
      if (!this.#ending.signal.aborted && !this.#learnerFailed)
        this.#warn(
          'checkpoint_failed',
          `No checkpoint could be written; training continues, and the next one is tried when it is due. ${cause}`,
        )
      return cause
    }
  }

  /** Saves the checkpoint of a finished run. It has no deadline, and after a failure `saveLast` tries again. */
  async saveFinished(): Promise<void> {
    if (this.#ending.signal.aborted) return
    const { run, settings } = this.#options
    // `settle` ends training for good. It waits this long for the current iteration, and otherwise discards that iteration's steps.
    await run.learner.settle?.(keepsReplay(run, settings) ? SETTLE_MS.finishedWithReplay : SETTLE_MS.usual)
    await this.#inTurn(() => this.#save(keepsReplay(run, settings), this.#ending.signal)).catch(() => undefined)
    this.#isFinished = true
  }

  /** The stored best policy, or null if there is none that can be read. */
  async loadBest(): Promise<Policy | null> {
    const { ports, run } = this.#options
    const stored = await loadBest(ports.storage, run.id).catch(() => null)
    return stored && policyOf(stored)
  }

  async loadStart(): Promise<Policy | null> {
    const { ports, run } = this.#options
    const stored = await readCheckpoint(ports.storage, this.#startName, digitsOf(run.id)).catch(() => null)
    return stored?.checkpoint ? policyOf(stored.checkpoint) : null
  }

  /**
   * Stores the trained policy that this peer begins with, so that it remains a candidate for the best if no final evaluation follows. An
   * earlier starting policy that still awaits its comparison is kept instead. It never rejects.
   */
  async saveStart({ replica, steps }: Policy): Promise<void> {
    const { storage, workers } = this.#options.ports
    if ((await this.loadStart()) !== null) return
    try {
      await storage.write(this.#startName, await workers.compute.sealTensors(checkpointFile(this.ofReplica(replica, steps, null))))
    } catch (error) {
      this.#warn('checkpoint_failed', `The starting policy could not be saved, so only this process can choose it: ${messageOf(error)}`)
    }
  }

  /** An error is ignored, because a file that stays only takes part in one more comparison. */
  async dropStart(): Promise<void> {
    await this.#options.ports.storage.remove(this.#startName).catch(() => undefined)
  }

  get #startName(): string {
    return startName(digitsOf(this.#options.run.id))
  }

  async saveBest({ replica, steps, samples }: Policy, evaluation: Evaluated): Promise<void> {
    try {
      const copy = this.ofReplica(replica, steps, evaluation)
      const checkpoint = { ...copy, facts: { ...copy.facts, needsSampling: samples } }
      this.#unsavedBest = {
        bytes: await this.#options.ports.workers.compute.sealTensors(checkpointFile(checkpoint)),
        facts: checkpoint.facts,
      }
      await this.#saveUnsavedBest()
    } catch (error) {
      this.#warn('checkpoint_failed', `The best replica could not be kept, and is tried again at the end: ${messageOf(error)}`)
    }
  }

  /** Call when the environment has changed. The next scored checkpoint then replaces a best one that was chosen by training returns. */
  forgetTrainingBest(): Promise<void> {
    return this.#writer.forgetTrainingBest()
  }

  /** A checkpoint that holds a copy of `replica` and nothing else, with the learner's present progress. */
  ofReplica(replica: Replica, steps: number, evaluation: Evaluated | null): Checkpoint {
    const { learner, manifestBytes } = this.#options.run
    const { updates, episodes, returnMean } = learner.progress()
    const facts = this.#facts({ version: replica.version, steps, updates, episodes }, returnMean, evaluation)
    return { facts, manifestBytes, state: replicaState(replica) }
  }

  /**
   * Stops periodic saving and writes the last checkpoint, within LAST_SAVE_MS. Resolves with null if the data folder then holds all that
   * was learned. It is idempotent, and never rejects.
   */
  saveLast(): Promise<Unsaved | null> {
    if (this.#loop === null) return Promise.resolve(null)
    this.#ending.abort()
    this.#last ??= this.#saveLastInTime()
    return this.#last
  }

  /** Stops periodic saving, and writes the last checkpoint if `save` is true. Nothing is written afterwards. */
  async end(save: boolean): Promise<void> {
    this.#ending.abort()
    if (this.#loop === null) return
    await (save ? Promise.all([this.saveLast(), this.#saveAddresses()]) : this.#loop)
    await this.#ledger?.save()
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { ports, settings } = this.#options
    const { clock } = ports
    await this.#saveAddresses()
    await this.checkpoint()
    let [nextMs, ledgerMs] = [clock.now() + settings.checkpointMs, clock.now()]
    while (!signal.aborted) {
      await clock.sleep(Math.min(ADDRESSES_PERIOD_MS, Math.max(0, nextMs - clock.now())), signal).catch(() => undefined)
      if (signal.aborted) return
      await this.#saveAddresses()
      if (clock.now() >= ledgerMs) {
        await this.#ledger?.save()
        ledgerMs = clock.now() + LEDGER_PERIOD_MS
      }
      if (clock.now() < nextMs) continue
      await this.checkpoint()
      nextMs = clock.now() + settings.checkpointMs
    }
  }

  /** Saves other peers' addresses if they have changed. Never rejects. */
  async #saveAddresses(): Promise<void> {
    const addresses = this.#options.addresses()
    const known = addresses.join(' ')
    if (known === this.#known) return
    try {
      await saveAddresses(this.#options.ports.storage, this.#options.run.id, addresses)
      this.#known = known
    } catch (error) {
      this.#warn('addresses_failed', `The addresses of other peers could not be kept: ${messageOf(error)}`)
    }
  }

  async #saveLastInTime(): Promise<Unsaved | null> {
    const { clock } = this.#options.ports
    const hurry = new AbortController()
    const cancel = clock.after(LAST_SAVE_MS.replay, () => hurry.abort())
    let outcome: Unsaved | null | undefined
    const saving = this.#loop!.then(() => this.#inTurn(() => this.#saveAnywhere(hurry.signal))).then((unsaved) => {
      outcome = unsaved
    })
    await within(clock, LAST_SAVE_MS.state, saving)
    if (!this.#awaitsLearner) await within(clock, LAST_SAVE_MS.all - LAST_SAVE_MS.state, saving)
    cancel()
    if (outcome !== undefined) return outcome
    return this.#lost(this.#awaitsLearner ? 'The learner did not answer in time.' : 'This machine, or its disk, was too busy.', true)
  }

  /** Tries the data folder and then another place, each with the replay buffer and then without it. */
  async #saveAnywhere(hurry: AbortSignal): Promise<Unsaved | null> {
    const { run, settings, rescue } = this.#options
    const choices = keepsReplay(run, settings) ? [true, false] : [false]
    let reason = ''
    for (const replay of choices) {
      try {
        await this.#save(replay, hurry)
        await this.#saveUnsavedBest()
        if (reason !== '')
          this.#warn('replay_too_large', `The last checkpoint lacks the replay buffer, which a resumed run fills again. ${reason}`)
        return null
      } catch (error) {
        reason = messageOf(error)
      }
    }
    if (rescue === undefined || this.#lost(reason) === null) return this.#lost(reason)
    let further = ''
    for (const replay of choices) {
      try {
        const sealed = await this.#sealed(await this.#state(replay, hurry), replay)
        return { reason, folder: await rescue((storage) => this.#saveInto(storage, sealed)) }
      } catch (error) {
        further = messageOf(error)
      }
    }
    return this.#lost(further === reason ? reason : `${reason} ${further}`)
  }

  /** The outcome of a last save that failed. It is null if an earlier checkpoint already holds everything that was learned. */
  #lost(reason: string, isLate = false): Unsaved | null {
    const { run, learned } = this.#options
    const [{ steps, updates }, saved] = [run.learner.progress(), this.#saved]
    const hasAll = saved.steps >= steps && saved.updates >= updates && saved.learnedSteps >= (learned?.()?.steps ?? 0)
    const isSaved = hasAll && this.#unsavedBest === null
    return isSaved ? null : { reason, isLate, savedSteps: this.#saved.steps }
  }

  async #saveInto(storage: Storage, { bytes, facts, slack }: Sealed): Promise<void> {
    const { run, evaluates, ledger } = this.#options
    const writer = new CheckpointWriter(storage, run.id, evaluates)
    if (this.#unsavedBest !== null) await writer.keepBest(this.#unsavedBest.bytes, this.#unsavedBest.facts)
    await writer.write(bytes, facts, slack)
    if (ledger !== undefined) await new LedgerSaver(ledger, storage, run.id).save()
  }

  async #saveUnsavedBest(): Promise<void> {
    const best = this.#unsavedBest
    if (best !== null) await this.#writer.keepBest(best.bytes, best.facts)
    if (this.#unsavedBest === best) this.#unsavedBest = null
  }

  /** Whether the periodic checkpoints hold the replay buffer too. Once one has, they all do, because each supersedes the one before. */
  #replayIsRegular(): boolean {
    const { run, settings } = this.#options
    if (settings.checkpointReplay !== null) return settings.checkpointReplay
    return this.#hasReplay || (keepsReplay(run, settings) && (run.learner.describe().machine?.step?.stepMs ?? 0) >= SLOW_STEP_MS)
  }

  /** Writes a checkpoint into the data folder unless nothing has changed. `hurry` ends the wait for the replay buffer. */
  async #save(replay: boolean, hurry: AbortSignal): Promise<void> {
    const { ledger, learned, runClock, pathOf, emit } = this.#options
    const isLast = this.#last !== null
    const state = await this.#state(replay, hurry)
    const { version, steps } = savedCounters(state)
    // The last checkpoint is written even if only the elapsed time has changed, unless that would copy a replay buffer again.
    const isLater = (isLast && Boolean(runClock) && !this.#hasReplay) || (holdsReplay(state) && !this.#hasReplay)
    // A paused peer makes no steps, but still adds the other peers' changes.
    const learnedSteps = learned?.()?.steps ?? 0
    const isSame = steps === this.#saved.steps && version === this.#saved.version && learnedSteps === this.#saved.learnedSteps && !isLater
    // The final evaluation may come after the checkpoint of the final weights, which is then written again with its verdict.
    if (isSame && this.#needsSampling === this.#saved.needsSampling) return
    // The state that a failed learner left behind may be older than the last checkpoint.
    if (steps < this.#saved.steps) return
    if (isLast && holdsReplay(state) && !this.#hasReplay && bytesOf(state) > QUICK_STATE_BYTES) await this.#save(false, hurry)
    try {
      const { bytes, facts, slack, hasReplay } = await this.#sealed(state, replay)
      const name = await this.#writer.write(bytes, facts, slack)
      this.#saved = { version, steps, updates: facts.updates, learnedSteps, needsSampling: facts.needsSampling === true }
      this.#hasReplay = hasReplay
      ledger?.own.noteSaved(steps)
      emit({ event: 'checkpoint', path: pathOf(name) })
    } catch (error) {
      if (isDiskFull(error)) ledger?.own.warn('disk_full')
      throw error
    }
    await this.#ledger?.save()
  }

  async #sealed(learnt: LearnerState, replay: boolean): Promise<Sealed> {
    const { run, ports, learned, runClock } = this.#options
    const saved = replay ? await this.#withEarlierReplay(learnt) : learnt
    // Save the current elapsed time. The learner's own value is from when its last update began, which may be minutes ago.
    const state = runClock ? { ...saved, [RUN_TIME_FIELD]: Float64Array.of(runClock.elapsedMs) } : saved
    const facts = this.#facts(
      { ...savedCounters(state), ...(learned && { learned: learned() }) },
      savedReturnMean(state, run.environment?.threshold ?? null) ?? run.learner.progress().returnMean,
      null,
    )
    // Read the state before `sealTensors`, which transfers its buffers to another thread.
    const [returns, hasReplay] = [isMostlyLuck(run.manifest) ? savedReturns(state) : null, holdsReplay(state)]
    const bytes = await ports.workers.compute.sealTensors(checkpointFile({ facts, manifestBytes: run.manifestBytes, state }))
    return { bytes, facts, hasReplay, slack: returns === null ? 0 : EQUAL_WITHIN_ERRORS * meanAndError(returns).error }
  }

  /**
   * A learner whose environment has not finished its step cannot give its replay buffer. The buffer of the previous checkpoint is then
   * kept with the new weights. That is not done for a finished run that has trained on, whose environments' state would not fit it.
   */
  async #withEarlierReplay(state: LearnerState): Promise<LearnerState> {
    const { run, ports } = this.#options
    const misfits = this.#isFinished && savedCounters(state).steps > this.#saved.steps
    if (holdsReplay(state) || !this.#hasReplay || !this.#replayFits || misfits) return state
    const earlier = await loadCheckpoint(ports.storage, '', run.id).catch(() => null)
    return { ...earlier?.state, ...state }
  }

  /**
   * The learner's state for a checkpoint. A replay buffer that is too large for the file is left out, so that the policy is still saved.
   */
  async #state(wantsReplay: boolean, hurry: AbortSignal): Promise<LearnerState> {
    const replay = wantsReplay && this.#replayFits
    this.#awaitsLearner = true
    const state = await this.#options.run.learner.saveState({ replay }, hurry).finally(() => {
      this.#awaitsLearner = false
    })
    if (!replay || bytesOf(state) <= MAX_STATE_BYTES) return state
    this.#replayFits = false
    this.#warn(
      'replay_too_large',
      'The replay buffer no longer fits into a checkpoint (2 GiB) and is left out; a resumed run fills it again.',
    )
    return this.#state(false, hurry)
  }

  #facts(counters: ReturnType<typeof savedCounters>, returnMean: number | null, evaluation: Evaluated | null): CheckpointFacts {
    const { run, ports, incarnation } = this.#options
    return {
      run: run.id,
      peer: ports.network.id,
      incarnation,
      savedAtUnixSeconds: ports.clock.unixSeconds(),
      ...counters,
      returnMean,
      evaluation,
      ...(this.#needsSampling && { needsSampling: true }),
      ...(run.joined ? { joined: true } : {}),
      ...(run.edit && { edit: run.edit }),
    }
  }

  get #needsSampling(): boolean {
    const { needsSampling, run } = this.#options
    return needsSampling?.() ?? run.needsSampling ?? false
  }

  #warn(code: string, message: string): void {
    this.#options.emit({ event: 'warning', code, message })
  }
}

function policyOf({ state, facts: { version, steps, needsSampling } }: Checkpoint): Policy {
  const [parameters, target] = [state.parameters as Float32Array, (state.target ?? null) as Float32Array | null]
  return {
    replica: { parameters, target, version, steps, normalisers: normalisersOf(state) },
    steps,
    ...(needsSampling && { samples: true }),
  }
}

function holdsReplay(state: LearnerState): boolean {
  return 'algorithm/replay/counters' in state && savedCounters(state).steps > 0
}

function bytesOf(state: LearnerState): number {
  return Object.values(state).reduce((sum, { byteLength }) => sum + byteLength, 0)
}

/**
 * True for two-player games, and for meta-learning over random variants of an environment. Their 100-episode mean varies more by chance
 * than by learning, so the highest mean would pick an early checkpoint.
 */
function isMostlyLuck(manifest: RunManifest): boolean {
  return manifest.environment?.players === 2 || hasTrials(manifest.environment?.options ?? {})
}

/**
 * Saves what a peer needs to resume after any kind of exit: its learner's checkpoints, its ledger, and other peers' addresses. A failed write, as on a
 * full disk, is reported as a warning and retried at the next interval; it does not end the run.
 *
 * A checkpoint's `facts` are its metadata, in which `version` is the update count. `sealTensors` encodes a file with a checksum.
 */

import { hasTrials } from '../envs/trials/option.ts'
import { savedReturnMean, savedReturns } from '../learn/collect/episodes.ts'
import { EQUAL_WITHIN_ERRORS } from '../learn/games/limits.ts'
import { meanAndError } from '../learn/search/rule.ts'
import { normalisersOf, RUN_TIME_FIELD, replicaState, savedCounters } from '../learn/state.ts'
import type { PeerEvent } from '../observe/events.ts'
import type { LearnerState, Replica } from '../ports/replica.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { saveAddresses } from '../store/addresses.ts'
import { type Checkpoint, type CheckpointFacts, checkpointFile, type Evaluated } from '../store/checkpoint-file.ts'
import { CheckpointWriter, loadBest } from '../store/checkpoints.ts'
import { MAX_CHECKPOINT_BYTES } from '../store/limits.ts'
import { resuming } from '../util/advice.ts'
import { messageOf } from '../util/errors.ts'
import { turns } from '../util/turns.ts'
import type { RunManifest } from '../wire/manifest.ts'
import type { BestStore } from './evaluating/best.ts'
import type { Policy } from './evaluating/referee.ts'
import type { RunLedger } from './ledger/ledger.ts'
import { isDiskFull, LedgerSaver } from './ledger/saver.ts'
import { ADDRESSES_PERIOD_MS, LEDGER_PERIOD_MS, SETTLE_MS } from './limits.ts'
import type { PeerPorts, Run } from './run/run.ts'

/** The largest total size of a checkpoint's arrays. It leaves 16 MiB for the header. */
const MAX_STATE_BYTES = MAX_CHECKPOINT_BYTES - 16 * 1_048_576

export interface KeeperOptions {
  readonly run: Run
  readonly ports: Pick<PeerPorts, 'clock' | 'storage' | 'workers' | 'network'>
  readonly settings: Pick<PeerSettings, 'checkpointMs' | 'checkpointReplay'>
  /** A number that rises at each restart of this peer. */
  readonly incarnation: number
  /** True if evaluations choose the best policy. */
  readonly evaluates?: boolean
  /** The addresses of other peers, through which this one can rejoin. */
  readonly addresses: () => readonly string[]
  readonly ledger?: RunLedger
  /** How many steps, of all peers, the weights have learned from. A resumed peer uses that to tell whether it has fallen behind. */
  readonly learned?: () => CheckpointFacts['learned']
  /** The run's elapsed time, for schedules that follow the clock. Absent or null if the run has none. */
  readonly runClock?: { readonly elapsedMs: number } | null
  /** The path of a stored file, for messages. */
  readonly pathOf: (name: string) => string
  readonly emit: (event: PeerEvent) => void
}

/**
 * If an environment step takes at least this many milliseconds, checkpoints include the replay buffer by default, because refilling the
 * buffer would take far longer than saving it.
 */
const SLOW_STEP_MS = 2

/** Whether the run has a replay buffer that its checkpoints should hold. */
export function keepsReplay({ learner }: Run, { checkpointReplay }: KeeperOptions['settings']): boolean {
  const isWanted = checkpointReplay === null ? (learner.describe().machine?.step?.stepMs ?? 0) >= SLOW_STEP_MS : checkpointReplay
  return isWanted && 'replay/size' in learner.progress().statistics
}

export class Keeper implements BestStore {
  readonly #options: KeeperOptions
  readonly #writer: CheckpointWriter
  readonly #ledger: LedgerSaver | undefined
  readonly #ending = new AbortController()
  #loop: Promise<void> | null = null
  /** The addresses that were saved last. */
  #known = ''
  /** The update and step counts of the last checkpoint. */
  #saved = { version: -1, steps: -1, learnedSteps: 0 }
  readonly #inTurn = turns()
  /** True while a final checkpoint is due, and has been neither written nor reported as missing. */
  #owesLast = false
  /** True once the run has ended, and a checkpoint holds all its steps. */
  #isFinished = false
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

  /** Saves a checkpoint after any save in progress. It never rejects; a failure is reported as a warning. */
  checkpoint(): Promise<void> {
    return this.#inTurn(() => this.#save(false))
  }

  /** Saves the checkpoint of a finished run. Call this before the shutdown, whose deadline a save on a busy machine could miss. */
  async saveFinished(): Promise<void> {
    if (this.#ending.signal.aborted) return
    const { run, settings } = this.#options
    // `settle` ends training for good. It waits this long for the current iteration, and otherwise discards that iteration's steps.
    await run.learner.settle?.(keepsReplay(run, settings) ? SETTLE_MS.finishedWithReplay : SETTLE_MS.usual)
    await this.checkpoint()
    this.#isFinished = this.#saved.steps === run.learner.progress().steps
  }

  /** The stored best policy, or null if there is none that can be read. */
  async loadBest(): Promise<Policy | null> {
    const { ports, run } = this.#options
    const stored = await loadBest(ports.storage, run.id).catch(() => null)
    if (stored === null) return null
    const [{ state }, { version, steps }] = [stored, stored.facts]
    const [parameters, target] = [state.parameters as Float32Array, (state.target ?? null) as Float32Array | null]
    return { replica: { parameters, target, version, steps, normalisers: normalisersOf(state) }, steps }
  }

  async saveBest({ replica, steps }: Policy, evaluation: Evaluated): Promise<void> {
    try {
      const checkpoint = this.ofReplica(replica, steps, evaluation)
      await this.#writer.keepBest(await this.#options.ports.workers.compute.sealTensors(checkpointFile(checkpoint)), checkpoint.facts)
    } catch (error) {
      this.#warn('checkpoint_failed', `The best replica could not be kept: ${messageOf(error)}`)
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

  /** Stops periodic saving, and writes a final checkpoint if `save` is true. Nothing is written afterwards. */
  async end(save: boolean): Promise<void> {
    this.#ending.abort()
    if (this.#loop === null) return
    this.#owesLast = save && !this.#isFinished
    await this.#loop
    if (save) await Promise.all([this.#inTurn(() => this.#save(true)), this.#saveAddresses()])
    this.#owesLast = false
    await this.#ledger?.save()
  }

  /** Call when the caller stops waiting for `end`. Warns if the final checkpoint has not been written yet. */
  giveUp(): void {
    if (!this.#owesLast) return
    this.#owesLast = false
    this.#warn(
      'checkpoint_late',
      `There was no time for a last checkpoint: this machine, or its disk, is too busy. ${resuming()} continues from the one before.`,
    )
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

  /** Writes a checkpoint unless nothing has changed. `isLast` marks the final one, at shutdown. Never rejects. */
  async #save(isLast: boolean): Promise<void> {
    const { run, ports, ledger, learned, runClock, pathOf, emit } = this.#options
    try {
      const saved = await this.#state()
      // Save the current elapsed time. The learner's own value is from when its last update began, which may be minutes ago.
      const state = runClock ? { ...saved, [RUN_TIME_FIELD]: Float64Array.of(runClock.elapsedMs) } : saved
      const facts = this.#facts(
        { ...savedCounters(state), ...(learned && { learned: learned() }) },
        savedReturnMean(state, run.environment?.threshold ?? null) ?? run.learner.progress().returnMean,
        null,
      )
      const { version, steps } = facts
      // The final checkpoint is written even if only the elapsed time has changed, unless there is a replay buffer: the final checkpoint
      // may lack the buffer, and would supersede one that has it.
      const isLater = isLast && Boolean(runClock) && !run.learner.progress().statistics['replay/size']
      // A paused peer makes no steps, but still adds the other peers' changes.
      const learnedSteps = facts.learned?.steps ?? 0
      const isSame = steps === this.#saved.steps && version === this.#saved.version && learnedSteps === this.#saved.learnedSteps && !isLater
      // The state that a failed learner left behind may be older than the last checkpoint.
      if (steps < this.#saved.steps || isSame) return
      const hasReplay = 'algorithm/replay/counters' in state && steps > 0
      if (this.#hasReplay && this.#replayFits && !hasReplay)
        return this.#saveFailed('The environment did not finish its step, so a new checkpoint would lack the replay buffer.', isLast)
      // Read the returns before `sealTensors`, which transfers the state's buffers to another thread.
      const returns = isMostlyLuck(run.manifest) ? savedReturns(state) : null
      const bytes = await ports.workers.compute.sealTensors(checkpointFile({ facts, manifestBytes: run.manifestBytes, state }))
      // The last argument is the margin within which two mean returns count as equal when the best checkpoint is chosen.
      const name = await this.#writer.write(bytes, facts, returns === null ? 0 : EQUAL_WITHIN_ERRORS * meanAndError(returns).error)
      this.#saved = { version, steps, learnedSteps }
      this.#hasReplay = hasReplay
      ledger?.own.noteSaved(steps)
      emit({ event: 'checkpoint', path: pathOf(name) })
      await this.#ledger?.save()
    } catch (error) {
      if (isDiskFull(error)) ledger?.own.warn('disk_full')
      this.#saveFailed(messageOf(error), isLast)
    }
  }

  /**
   * The learner's state for a checkpoint. A replay buffer that is too large for the file is left out, so that the policy is still saved.
   */
  async #state(): Promise<LearnerState> {
    const { run, settings } = this.#options
    const replay = (settings.checkpointReplay || this.#hasReplay || keepsReplay(run, settings)) && this.#replayFits
    const state = await run.learner.saveState({ replay }, this.#ending.signal)
    if (!replay || Object.values(state).reduce((sum, { byteLength }) => sum + byteLength, 0) <= MAX_STATE_BYTES) return state
    this.#replayFits = false
    this.#warn(
      'replay_too_large',
      'The replay buffer no longer fits into a checkpoint (2 GiB) and is left out; a resumed run fills it again.',
    )
    return this.#state()
  }

  /**
   * Warns of a failed save, with two exceptions. A failed learner is reported by its owner, which ends the run. A save that fails during
   * shutdown is followed by the final checkpoint, if one is due.
   */
  #saveFailed(reason: string, isLast: boolean): void {
    if (isLast && this.#owesLast) {
      this.#owesLast = false
      this.#warn(
        'checkpoint_failed',
        `No last checkpoint could be written; ${resuming()} continues from the one before, if there is one. ${reason}`,
      )
    } else if (!this.#ending.signal.aborted && !this.#learnerFailed) {
      this.#warn(
        'checkpoint_failed',
        `No checkpoint could be written; training continues, and the next one is tried when it is due. ${reason}`,
      )
    }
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
      ...(run.joined ? { joined: true } : {}),
    }
  }

  #warn(code: string, message: string): void {
    this.#options.emit({ event: 'warning', code, message })
  }
}

/**
 * True for two-player games, and for meta-learning over random variants of an environment. Their 100-episode mean varies more by chance
 * than by learning, so the highest mean would pick an early checkpoint.
 */
function isMostlyLuck(manifest: RunManifest): boolean {
  return manifest.environment?.players === 2 || hasTrials(manifest.environment?.options ?? {})
}

/**
 * Makes sure that a peer's environment is the run's. The creator's rehearsal has a sample of its behaviour (envs/sample), and every
 * peer that joins or resumes plays that sample in a further instance, beside training. A difference is a warning here and on the creator.
 * Nothing in this file ends a run or delays its first step.
 */

import { fileClauses, fileDifference } from '../../envs/files/difference.ts'
import { grant } from '../../envs/grants.ts'
import { otherHashSeeds } from '../../envs/python/life/spawn-options.ts'
import type { Rehearsal } from '../../envs/rehearsal/rehearsal.ts'
import { decodeSample, encodeSample, type RunSample } from '../../envs/sample/format.ts'
import {
  coverageText,
  foundText,
  hashOrderText,
  resumedAdvice,
  TRAINS_ON,
  uncomparedText,
  ungrantedText,
  unplayedText,
} from '../../envs/sample/texts.ts'
import { checkSample, recordSample } from '../../envs/sample/trials.ts'
import { sourceOf } from '../../envs/source.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import { learnerSettings } from '../../peer/run/run.ts'
import { FORWARDED_VARIABLE } from '../../platform/node/modules/variables.ts'
import type { PeerId } from '../../ports/network.ts'
import { loadSample, saveSample } from '../../store/sample.ts'
import { within } from '../../util/deadline.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { listed } from '../../util/listed.ts'
import { type Manifest, requireOwn } from '../../wire/manifest.ts'
import type { SampleReport } from '../../wire/sample-report.ts'
import type { Running } from '../running.ts'
import { SampledEnvironment } from './environment.ts'
import { fetchSample, serveSample } from './exchange.ts'
import { CLOCK_TICK_MS, CONFIRM_MS, FIRST_STEP_MS, PAUSES_MS, SETTLE_MS } from './limits.ts'
import { hearReports, publishReport, publishSuspicion, reportedClauses, reportOf } from './reports.ts'

/** The interval at which a launcher looks whether its peers have reported, in milliseconds. */
const LOOK_MS = 50

/** Returns null for an environment that is built in, or that the user's own program steps. `rehearsed` is a new run's sample. */
export function watchSample(running: Running, rehearsed: Rehearsal['sample']): SampleWatch | null {
  const { manifest, environment } = running.peer.run
  if (manifest.program || environment === null) return null
  const { kind } = sourceOf(environment.id)
  return kind === 'builtin' || kind === 'program' ? null : new SampleWatch(running, requireOwn(manifest), rehearsed)
}

export class SampleWatch {
  readonly #running: Running
  readonly #environment: SampledEnvironment
  readonly #rehearsed: Rehearsal['sample']
  readonly #stopping = new AbortController()
  /** Resolved once the sample is needed: by another peer, or because this one ends. */
  readonly #wanted = Promise.withResolvers<void>()
  /** Resolved once this peer has done what it can for now. */
  readonly #done = Promise.withResolvers<void>()
  /** The run's sample as far as this peer has it. It is pending only while the sample is loaded or recorded. */
  #sample: Promise<RunSample | null> = Promise.resolve(null)
  /** Why the run's creator has no sample. */
  #whyNone = 'no sample of its behaviour was recorded'
  #isAlone: boolean
  /** Whether this peer's first play of the sample differed. */
  #isConfirming = false
  #reports: ReadonlyMap<PeerId, SampleReport> = new Map()

  constructor(running: Running, manifest: Manifest, rehearsed: Rehearsal['sample']) {
    this.#rehearsed = rehearsed
    this.#running = running
    this.#environment = new SampledEnvironment(running, manifest, this.#stopping.signal)
    const { hosts, rendezvous } = running.settings
    this.#isAlone = !running.peer.run.joined && hosts === undefined && rendezvous === undefined
  }

  /** Call this before other peers can join. */
  start(): void {
    const { peer, ports, settings, closers } = this.#running
    const { manifest, joined, id } = peer.run
    const learner = learnerSettings(manifest, settings, ports.network.id, joined)
    const granted = grant('sample', limitsOf(learner))
    const mayBeReal = granted.when === 'never'
    if ('why' in granted) this.#whyNone = ungrantedText(granted.why)
    // A damaged or unreadable file counts as missing.
    const stored = mayBeReal ? this.#sample : loadSample(ports.storage, id).then(decodeSample, () => null)
    const records = !mayBeReal && !joined
    const isSparing = granted.when === 'at the end' || settings.evalEvery === 0
    this.#sample = stored.then((sample) => sample ?? (records ? this.#record(isSparing) : null))
    serveSample(this.#running, () => {
      this.#isAlone = false
      this.#wanted.resolve()
      return this.#sample
    })
    this.#reports = hearReports(this.#running, (publisher, report) => void (joined || this.#warnOfPeer(publisher, report)))
    const plays = !mayBeReal && !(joined && settings.observe)
    const work = stored
      .then((sample): unknown => (sample === null && !joined ? this.#sample : plays && this.#check(sample)))
      .catch(
        (error: unknown) => this.#stopping.signal.aborted || ports.log.warn('the sample was not played', { message: messageOf(error) }),
      )
      .finally(this.#done.resolve)
    closers.push(async () => {
      this.#stopping.abort()
      this.#wanted.resolve()
      await work
    })
  }

  /** Call this when the peer has reached its goal, so that even a short run keeps its sample and reports a difference. */
  async settled(): Promise<void> {
    const { clock } = this.#running.ports
    this.#wanted.resolve()
    await within(clock, SETTLE_MS, this.#done.promise)
    if (this.#isConfirming) await within(clock, CONFIRM_MS, this.#done.promise)
  }

  /**
   * For a launcher: waits for a while until the launched `peers` have reported, and says in one line what could not be compared. Never
   * rejects.
   */
  async untilCompared(peers: readonly PeerId[]): Promise<void> {
    const { ports, emit, peer } = this.#running
    const { signal } = this.#stopping
    const { id } = this.#environment
    let sample: RunSample | null | undefined
    void this.#sample.then((known) => {
      sample = known
    })
    const patienceMs = () => {
      if (peers.some((one) => this.#reports.get(one)?.isConfirming)) return CONFIRM_MS
      return sample === undefined || (sample !== null && peers.some((one) => !this.#reports.has(one))) ? SETTLE_MS : 0
    }
    for (const beganMs = ports.clock.now(); ports.clock.now() - beganMs < patienceMs() && !signal.aborted; )
      await ports.clock.sleep(LOOK_MS, signal).catch(() => undefined)
    if (signal.aborted) return
    const names = peer.membership.names()
    const missing = peers.filter((one) => this.#reports.get(one)?.played !== true)
    const why = missing.some((one) => this.#reports.has(one))
      ? 'was not compared with this machine, because a further instance could not be played there'
      : 'is not compared with this machine yet; a peer that finds a difference warns in its log'
    const ofPeers = missing.length === 0 ? null : `How ${id} behaves on ${listed(missing.map((one) => names.get(one) ?? one))} ${why}.`
    const message = sample === null ? uncomparedText(id, this.#whyNone) : ((sample && coverageText(id, sample)) ?? ofPeers)
    if (message !== null) emit({ event: 'note', code: 'not_compared', message })
  }

  /**
   * Stores the rehearsal's sample, or records one for a run that had no rehearsal. If the user wants no further instance beside training
   * (`isSparing`), a peer alone waits with that until the sample is wanted. Never rejects.
   */
  async #record(isSparing: boolean): Promise<RunSample | null> {
    const { warn } = this.#running
    const { id } = this.#environment
    if (typeof this.#rehearsed === 'string') {
      this.#whyNone = this.#rehearsed
      return null
    }
    if (this.#rehearsed === undefined) await (isSparing && this.#isAlone ? this.#wanted.promise : this.#afterFirstStep())
    try {
      const hashSeeds = sourceOf(id).inPython ? otherHashSeeds(1) : []
      const { play, byHashSeed } = this.#rehearsed ?? (await recordSample(this.#environment.player(this.#isAlone), hashSeeds))
      // The rehearsal's findings were applied before the run began.
      if (byHashSeed !== null && this.#rehearsed === undefined) warn('hash_seed', hashOrderText(id, byHashSeed, play))
      const sample = { ...play, listed: await this.#environment.listed() }
      if (await this.#save(sample)) return sample
      this.#whyNone = 'a sample of its actions and observations would be too large'
    } catch (error) {
      this.#whyNone = unplayedText(error)
    }
    return null
  }

  /** Plays the `stored` sample, or that of a neighbour, and reports the result until the peer stops. */
  async #check(stored: RunSample | null): Promise<void> {
    const { peer, ports } = this.#running
    const { signal } = this.#stopping
    const refused = new Set<PeerId>()
    for (let round = 0, known = stored; ; round++, known = null) {
      const { sample, from } = known === null ? ((await fetchSample(this.#running, refused, signal)) ?? {}) : { sample: known, from: null }
      const report = sample && (await this.#compare(sample))
      if (sample && report) {
        // A guest keeps no sums, so that it asks for the whole sample once it is trusted.
        if (from && sample.sums === undefined) await this.#save(sample)
        this.#sample = Promise.resolve(sample)
        return peer.run.joined ? publishReport(this.#running, report, signal, this.#done.resolve) : undefined
      }
      if (from) refused.add(from)
      this.#done.resolve()
      await ports.clock.sleep(Math.min(PAUSES_MS.last, PAUSES_MS.first * 2 ** round), signal)
    }
  }

  /** Plays `sample`, and warns of a difference. Resolves with null if the sample's actions do not fit the environment. */
  async #compare(sample: RunSample): Promise<SampleReport | null> {
    const { peer, ports, warn } = this.#running
    const { signal } = this.#stopping
    await this.#afterFirstStep()
    const onSuspicion = () => {
      this.#isConfirming = true
      void publishSuspicion(this.#running)
      return ports.clock.sleep(CLOCK_TICK_MS, signal).catch(() => undefined)
    }
    const found = await checkSample(this.#environment.player(this.#isAlone), sample, onSuspicion).catch((error: unknown) =>
      error instanceof GrapevineError && error.code === 'bad_sample' ? null : ('unplayable' as const),
    )
    signal.throwIfAborted()
    if (found === null) return null
    const files = fileDifference(sample.listed, sample.listed.length === 0 ? [] : await this.#environment.listed())
    const [other, advice] = peer.run.joined ? ['where the run was created', TRAINS_ON] : ['when the run was created', resumedAdvice()]
    const ofPlay = typeof found === 'string' ? [] : [foundText(found, sample, 'here', other)]
    const ofFiles = fileClauses(files).map((clause) => `in a folder that it lists, ${clause}`)
    const self = peer.membership.names().get(ports.network.id) ?? ports.network.id
    const [clauses, forwarded] = [[...ofPlay, ...ofFiles], process.env[FORWARDED_VARIABLE]?.split(',')]
    if (clauses.length > 0)
      warn('environment_differs', this.#environment.differsText(`this peer (${self})`, clauses, ofFiles.length > 0, advice, forwarded))
    return reportOf(sample, found, files.changed.length + files.missing.length + files.extra.length)
  }

  async #warnOfPeer(publisher: PeerId, report: SampleReport): Promise<void> {
    const sample = await this.#sample
    const clauses = sample === null ? [] : reportedClauses(sample, report)
    if (clauses.length === 0) return
    const { settings, status, warn } = this.#running
    const forwarded = status().launched?.some(({ id }) => id === publisher) ? settings.envVars : []
    warn('environment_differs', this.#environment.differsText(`peer ${publisher}`, clauses, report.files > 0, TRAINS_ON, forwarded))
  }

  /** Resolves at once unless the peer is alone. */
  async #afterFirstStep(): Promise<void> {
    if (!this.#isAlone) return
    const { peer, ports } = this.#running
    const { learner } = peer.run
    const [stepped, before] = [Promise.withResolvers<void>(), learner.progress().steps]
    const unsubscribe = learner.onProgress(({ steps }) => steps > before && stepped.resolve())
    await within(ports.clock, FIRST_STEP_MS, Promise.race([stepped.promise, this.#wanted.promise]))
    unsubscribe()
  }

  /** Resolves with false if the sample is too large. A sample that cannot be written still serves this process. */
  async #save(sample: RunSample): Promise<boolean> {
    const { peer, ports } = this.#running
    const bytes = encodeSample(sample)
    // A full or lost data folder is reported with the checkpoints.
    if (bytes !== null) await saveSample(ports.storage, peer.run.id, bytes).catch(() => undefined)
    return bytes !== null
  }
}

/**
 * Keeps a running peer's part in the comparison of environments. The creator stores its rehearsal's sample (envs/rehearsal/sample), serves it, and
 * names the peers that differ. Any other peer has played the sample before it began (gate.ts), and publishes its result here. A peer that
 * could get no sample then keeps asking, and leaves if it differs. Nothing in this file delays a run's first step.
 */

import { grant, refusal } from '../../envs/host/grants.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { otherHashSeeds } from '../../envs/python/life/spawn-options.ts'
import type { Rehearsal } from '../../envs/rehearsal/rehearsal.ts'
import type { RunSample } from '../../envs/rehearsal/sample/format.ts'
import {
  causesText,
  coverageText,
  differsText,
  hashOrderText,
  remedyText,
  uncomparedText,
  ungrantedText,
  unplayedText,
} from '../../envs/rehearsal/sample/texts.ts'
import { type PlayApart, recordSample } from '../../envs/rehearsal/sample/trials.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import { learnerSettings } from '../../peer/run/run.ts'
import type { PeerId } from '../../ports/network.ts'
import { within } from '../../util/deadline.ts'
import { messageOf } from '../../util/errors.ts'
import { isRefused } from '../../util/findings/apply.ts'
import { listed } from '../../util/listed.ts'
import type { SampleReport } from '../../wire/sample-report.ts'
import type { Running } from '../running.ts'
import { currentSample, isAsAccepted } from './accepted.ts'
import { compareWith } from './comparison.ts'
import { serveEdit } from './edit-exchange.ts'
import { isSampled, SampledEnvironment } from './environment.ts'
import { fetchSample, serveSample } from './exchange.ts'
import type { Passed } from './gate.ts'
import { FIRST_STEP_MS, PAUSES_MS, SETTLE_MS } from './limits.ts'
import type { Neighbours } from './neighbours.ts'
import { hearReports, publishReport, reportedClauses, tellDifference } from './reports.ts'
import { keepSample, storedSample } from './stored.ts'

/** The interval at which a launcher looks whether its peers have reported, in milliseconds. */
const LOOK_MS = 50

interface Beginning {
  /** A new run's sample. */
  readonly rehearsed: Rehearsal['sample']
  readonly passed: Passed | null
  /** Ends this peer with an error. */
  readonly fail: (error: unknown) => void
}

/** Returns null for an environment that is built in, or that the user's own program steps. */
export function watchSample(running: Running, beginning: Beginning): SampleWatch | null {
  const { manifest, environment } = running.peer.run
  if (manifest.program || environment === null || !isSampled(environment.id)) return null
  return new SampleWatch(running, beginning, (signal) => new SampledEnvironment({ ...running, signal }, manifest.environment, environment))
}

export class SampleWatch {
  readonly #running: Running
  readonly #environment: SampledEnvironment
  readonly #beginning: Beginning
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
  #reports: ReadonlyMap<PeerId, SampleReport> = new Map()

  constructor(running: Running, beginning: Beginning, environment: (signal: AbortSignal) => SampledEnvironment) {
    this.#beginning = beginning
    this.#running = running
    this.#environment = environment(this.#stopping.signal)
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
    const { passed } = this.#beginning
    const stored = mayBeReal ? this.#sample : passed?.compared ? Promise.resolve(passed.compared.sample) : storedSample(ports.storage, id)
    const records = !mayBeReal && !joined
    const isSparing = granted.when === 'at the end' || settings.evalEvery === 0
    this.#sample = stored.then((sample) => sample ?? (records ? this.#record(isSparing) : null))
    serveEdit(this.#running)
    serveSample(this.#running, () => {
      this.#isAlone = false
      this.#wanted.resolve()
      return this.#sample
    })
    this.#reports = hearReports(this.#running, (publisher, report) => {
      if (report.leaves) peer.excuse(publisher)
      if (!joined) void this.#warnOfPeer(publisher, report)
    })
    if (passed?.compared?.finding?.code === 'environment_differs') peer.ledger.own.warn('environment_differs')
    const work = (joined && passed !== null && !mayBeReal && !settings.observe ? this.#report(passed) : this.#sample)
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
  }

  /** The names of the peers whose last report says that they have left. */
  leftOut(): string[] {
    return [...this.#reports].flatMap(([id, { leaves }]) => (leaves ? this.#nameOf(id) : []))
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
    const isPending = () => sample === undefined || (sample !== null && peers.some((one) => !this.#reports.has(one)))
    for (const beganMs = ports.clock.now(); isPending() && ports.clock.now() - beganMs < SETTLE_MS && !signal.aborted;)
      await ports.clock.sleep(LOOK_MS, signal).catch(() => undefined)
    if (signal.aborted) return
    const names = peer.membership.names()
    const missing = peers.filter((one) => this.#reports.get(one)?.played !== true)
    const why = missing.some((one) => this.#reports.has(one))
      ? 'was not compared with this machine, because a further instance could not be played there'
      : 'is not compared with this machine yet; a peer that finds a difference leaves'
    const ofPeers = missing.length === 0 ? null : `How ${id} behaves on ${listed(missing.map((one) => names.get(one) ?? one))} ${why}.`
    const message = sample === null ? uncomparedText(id, this.#whyNone) : ((sample && coverageText(id, sample)) ?? ofPeers)
    if (message !== null) emit({ event: 'note', code: 'not_compared', message })
  }

  /**
   * Stores the rehearsal's sample, or records one for a run that had no rehearsal. If the user wants no further instance beside training
   * (`isSparing`), a peer alone waits with that until the sample is wanted. Never rejects.
   */
  async #record(isSparing: boolean): Promise<RunSample | null> {
    const { warn, ports, peer } = this.#running
    const { id } = this.#environment
    const { rehearsed } = this.#beginning
    if (typeof rehearsed === 'string') {
      this.#whyNone = rehearsed
      return null
    }
    if (rehearsed === undefined) await (isSparing && this.#isAlone ? this.#wanted.promise : this.#afterFirstStep())
    try {
      const hashSeeds = sourceOf(id).inPython ? otherHashSeeds(1) : []
      const { play, byHashSeed } = rehearsed ?? (await recordSample(this.#besideTraining(), hashSeeds))
      // The rehearsal's findings were applied before the run began.
      if (byHashSeed !== null && rehearsed === undefined) warn('hash_seed', hashOrderText(id, byHashSeed, play))
      const sample = { ...play, listed: await this.#environment.listed() }
      if (await keepSample(ports.storage, peer.run.id, sample)) return sample
      this.#whyNone = 'a sample of its actions and observations would be too large'
    } catch (error) {
      this.#whyNone = unplayedText(error)
    }
    return null
  }

  /** A peer alone gains less from the sample than it would lose by random episodes in its training's logs, so it adds none. */
  #besideTraining(): PlayApart {
    const { files } = this.#running
    const play = this.#environment.player(this.#isAlone || 'emptying')
    return async (...given) => {
      const refused = refusal('sample', { options: {}, sharedFile: files.emptied })
      if (refused !== null) throw new Error(refused)
      return files.around(() => play(...given))
    }
  }

  /** Reports this peer's result until the peer stops. */
  async #report({ neighbours, compared }: Passed): Promise<void> {
    const report = compared?.report ?? (await this.#compareLate(neighbours))
    if (report !== null) await publishReport(neighbours, report, this.#stopping.signal, this.#done.resolve)
  }

  /** Asks until a neighbour has a sample, and plays it. Resolves with null if this peer leaves. */
  async #compareLate(neighbours: Neighbours): Promise<SampleReport | null> {
    const { ports, settings, warn } = this.#running
    const { signal } = this.#stopping
    const refused = new Set<PeerId>()
    this.#done.resolve()
    for (let round = 0; ; round++) {
      await ports.clock.sleep(Math.min(PAUSES_MS.last, PAUSES_MS.first * 2 ** round), signal)
      const fetched = await fetchSample(neighbours, refused, signal)
      if (fetched === null) continue
      const { sample, from } = fetched
      const [play, comparing] = [this.#besideTraining(), { environment: this.#environment, joined: true, signal }]
      const comparison = await compareWith(sample, play, comparing)
      if (comparison === null) {
        refused.add(from)
        continue
      }
      const { report, finding } = comparison
      this.#sample = Promise.resolve(sample)
      await keepSample(ports.storage, neighbours.run, sample)
      const differs = finding?.code === 'environment_differs'
      if (differs && (await isAsAccepted(ports.storage, neighbours.run, play, comparing))) return report
      if (finding && isRefused(finding.code, { accepted: settings.accept })) {
        await this.#running.peer.training.pause()
        await tellDifference(neighbours, { ...report, leaves: true }, signal)
      }
      try {
        if (finding) warn(finding.code, finding.message)
        if (differs) await keepSample(ports.storage, neighbours.run, await currentSample(this.#environment, play), 'accepted')
        return report
      } catch (error) {
        this.#beginning.fail(error)
        return null
      }
    }
  }

  async #warnOfPeer(publisher: PeerId, report: SampleReport): Promise<void> {
    const clauses = reportedClauses(await this.#sample, report)
    const { settings, status, warn } = this.#running
    const name = this.#nameOf(publisher)
    // A host tells its launcher a peer's id only once that peer takes part.
    const isLaunched = status().launched?.some((row) => row.id === publisher || row.name === name)
    const forwarded = isLaunched ? (settings.envVars ?? []) : undefined
    const hasFiles = report.files > 0 || report.uncopied === true
    const variables = hasFiles ? [] : this.#environment.variables(forwarded ?? [])
    const outcome = report.leaves ? 'That peer takes no part, and the run continues without it.' : 'That peer takes part, as was accepted.'
    const sentences = [
      differsText(this.#environment.id, `peer ${name}`, clauses.length > 0 ? clauses : ['its log says how']),
      outcome,
      ...(hasFiles ? [] : [causesText(variables)]),
      ...(report.leaves && !report.uncopied ? [remedyText({ hasFiles, variables, forwarded, joined: true })] : []),
    ]
    warn('peer_differs', sentences.join(' '))
  }

  #nameOf(id: PeerId): string {
    const { membership, trusted } = this.#running.peer
    return membership.names().get(id) ?? trusted.nameOf(id) ?? id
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
}

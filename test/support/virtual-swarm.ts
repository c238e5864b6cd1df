/**
 * Peers of one run in one process on virtual time: the peer's core, inline learners, the network in memory. Wait with `until`, never sleep.
 */

import assert from 'node:assert/strict'
import type { WrapperUse } from '../../src/envs/wrappers/wrap.ts'
import { StepPace } from '../../src/learn/step-pace.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import { createRun } from '../../src/peer/joining/create.ts'
import { joinRun } from '../../src/peer/joining/join.ts'
import { rememberAccess, trustsAll } from '../../src/peer/joining/own-trust.ts'
import { resumeRun } from '../../src/peer/joining/resume.ts'
import { withTimes } from '../../src/peer/joining/timed.ts'
import { Keeper } from '../../src/peer/keeper.ts'
import type { PeerOptions } from '../../src/peer/options.ts'
import { Peer } from '../../src/peer/peer.ts'
import { learnerSettings, type PeerPorts, type Run } from '../../src/peer/run/run.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { inlineWorkers } from '../../src/platform/inline/workers.ts'
import type { Network } from '../../src/ports/network.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { type MemoryHub, memoryNetwork } from '../../src/sim/network/network.ts'
import type { Wires } from '../../src/sim/network/wires.ts'
import { loadAddresses } from '../../src/store/addresses.ts'
import { nextIncarnation } from '../../src/store/incarnation.ts'
import { loadLedger } from '../../src/store/ledger.ts'
import { saveRunSecret } from '../../src/store/run-secret.ts'
import { seededRandom } from '../../src/util/random.ts'
import { examplePeerId } from './peer-ids.ts'

export interface VirtualPeer {
  readonly peer: Peer
  readonly network: Network
  readonly ports: PeerPorts
  readonly keeper: Keeper
  readonly events: PeerEvent[]
  /** Events of one kind. */
  of<K extends PeerEvent['event']>(kind: K): Extract<PeerEvent, { event: K }>[]
  /** Goodbye. */
  leave(): Promise<void>
  /** Gone without a word. */
  crash(): Promise<void>
}

export interface VirtualPeerOptions {
  /** Addresses to join; none: founds the run. */
  readonly join?: readonly string[]
  readonly waitForPeers?: number
  /** Virtual time that an update takes, 10 ms when absent: training is most of what such a test costs. */
  readonly updateMs?: number
  /** Updates that a learner makes at one tick of the clock, 20 when absent. */
  readonly sliceUpdates?: number
  /** Limits the environment steps in a virtual second. */
  readonly stepsPerSecond?: number
  readonly set?: Readonly<Record<string, string | number>>
  readonly flags?: Readonly<Record<string, unknown>>
  /** The data folder: with it the peer keeps checkpoints and addresses. */
  readonly storage?: MemoryStorage
  /** Goes on with the run in `storage`, as peer number `as`. */
  readonly resume?: { readonly as: number }
  /** Of a founder: wrappers of the environment. */
  readonly wrappers?: readonly WrapperUse[]
  readonly pace?: PeerOptions['pace']
  readonly view?: PeerOptions['view']
  readonly keepDeltas?: boolean
  /** With it the peer trusts only those that prove the same secret, unless `flags` has `trust`. */
  readonly credential?: PeerOptions['credential']
}

/** What `--share-experience auto` finds here. */
const SLOW_TASK = { stepMs: 5, collecting: 0.9, bytesPerSecond: 4_000, partBytes: 2_000 }

export class VirtualSwarm {
  readonly clock = new VirtualClock()
  readonly hub: MemoryHub
  #next = 1

  /** `wires`: what lies between the peers; when absent, 5 ms. */
  constructor(wires?: (clock: VirtualClock) => Wires) {
    this.hub = memoryNetwork(this.clock, wires === undefined ? { delayMs: 5 } : { wires: wires(this.clock) })
  }

  /** Starts a peer; virtual time passes meanwhile. Rejects as the daemon's start would. */
  async add(options: VirtualPeerOptions = {}): Promise<VirtualPeer> {
    const number = options.resume?.as ?? this.#next++
    const network = this.hub.join(examplePeerId(number))
    return this.during(this.#start(number, network, options))
  }

  async #start(number: number, network: Network, options: VirtualPeerOptions): Promise<VirtualPeer> {
    const { clock } = this
    const events: PeerEvent[] = []
    let started: Peer | undefined
    const emit = (event: PeerEvent) => {
      events.push(event)
      started?.ledger.own.noteEvent(event)
    }
    const paced = options.stepsPerSecond !== undefined && { steps: new StepPace(options.stepsPerSecond) }
    const workers = inlineWorkers(clock, { ...paced, updateMs: options.updateMs ?? 10, sliceUpdates: options.sliceUpdates ?? 20 })
    const log = { debug() {}, info() {}, warn() {}, error() {} }
    const ports: PeerPorts = {
      network,
      clock,
      random: seededRandom('peer', number),
      log,
      storage: options.storage ?? new MemoryStorage(),
      workers,
    }
    const settings = await withTimes(this.#settings(options), async () => SLOW_TASK)
    await network.start(new AbortController().signal)
    const signal = new AbortController().signal
    const warn = (code: string, message: string) => emit({ event: 'warning', code, message })
    const resumed = options.resume === undefined ? null : await resumeRun(settings, ports, '/data', signal, warn)
    const joining = 'join' in settings.run ? await joinRun(settings.run.join, settings, ports, signal, warn) : null
    const run = (resumed ?? joining)?.run ?? (await this.#found(settings, ports, options.wrappers))
    const adopted = (joining ?? resumed)?.joined ?? null
    if (adopted !== null) emit({ event: 'joined', run: run.id, from: adopted.from, version: adopted.version, digest: adopted.digest })
    if (options.credential?.secret) await saveRunSecret(ports.storage, run.id, options.credential.secret)
    if (options.credential) await rememberAccess(settings, run.id, ports.storage, joining?.joined.from)
    const incarnation = await nextIncarnation(ports.storage, clock.unixSeconds())
    const peer = new Peer(run, ports, {
      incarnation,
      minPeriodMs: settings.minPeriodMs,
      averageGradients: settings.averageGradients,
      knownAddresses: [...(options.join ?? []), ...(await loadAddresses(ports.storage, run.id))],
      ledger: { stored: (await loadLedger(ports.storage, run.id)).ledger, until: settings.until },
      endsAtTotal: 'total' in settings.until,
      threshold: learnerSettings(run.manifest, settings, network.id, run.joined).threshold,
      ...(settings.until.kind === 'success' && { successRate: settings.until.rate }),
      waitForPeers: settings.waitForPeers,
      trust: trustsAll(settings),
      ...(options.credential === undefined ? {} : { credential: options.credential }),
      strictQuotas: settings.strictQuotas,
      observing: settings.observe,
      evaluation:
        settings.evalEvery === null
          ? null
          : { everySteps: settings.evalEvery, settings: learnerSettings(run.manifest, settings, network.id, run.joined) },
      ...(options.pace === undefined ? {} : { pace: options.pace }),
      ...(options.view === undefined ? {} : { view: options.view }),
      keepDeltas: options.keepDeltas === true,
      adopted,
      emit,
    })
    started = peer
    await peer.start()
    const keeper = new Keeper({
      run,
      ports,
      settings,
      incarnation,
      addresses: () => peer.membership.addressBook(),
      ledger: peer.ledger,
      learned: () => peer.learned(),
      runClock: peer.runClock,
      pathOf: (name) => name,
      emit,
    })
    if (options.storage !== undefined) keeper.start()
    const down = async () => {
      await keeper.end(true)
      await workers.stop()
      await network.stop()
    }
    return {
      peer,
      network,
      ports,
      keeper,
      events,
      of: <K extends PeerEvent['event']>(kind: K) =>
        events.filter((event): event is Extract<PeerEvent, { event: K }> => event.event === kind),
      leave: () => this.during(peer.stop().then(down)),
      crash: () => {
        void keeper.end(false)
        return this.during(
          network
            .stop()
            .then(() => Promise.all([peer.stop(), workers.stop()]))
            .then(() => undefined),
        )
      },
    }
  }

  #found(settings: PeerSettings, ports: PeerPorts, wrappers: readonly WrapperUse[] | undefined): Promise<Run> {
    assert.ok('newRun' in settings.run)
    const founding = wrappers === undefined ? settings.run.newRun : { ...settings.run.newRun, wrappers }
    return createRun(settings, founding, ports)
  }

  #settings(options: VirtualPeerOptions): PeerSettings {
    const set = Object.entries(options.set ?? {}).map(([key, value]) => `${key}=${value}`)
    // A test of the protocol that chooses no task needs no real network.
    const isPlain =
      options.join === undefined && options.resume === undefined && !/env|algo|layers/.test(JSON.stringify([options.flags, set]))
    if (isPlain) set.push('layers=8')
    // The command line knows only addresses of TCP; here they are of the memory network.
    const settings = resolveSettings({
      command: options.join === undefined ? 'start' : 'join',
      addresses: options.join === undefined ? [] : ['127.0.0.1:1'],
      isSimulated: true,
      flags: {
        ...options.flags,
        set: [...((options.flags?.set as readonly string[] | undefined) ?? []), ...set],
        'wait-for-peers': options.waitForPeers ?? 0,
      },
      file: null,
      randomSeed: 5,
    })
    // No address of the memory network is on loopback.
    const access = options.credential === undefined ? { trustGiven: true as const } : options.resume ? {} : { listen: ['/memory'] }
    return { ...settings, ...access, ...(options.join === undefined ? {} : { run: { join: options.join } }) }
  }

  /** Lets virtual time pass until `condition` holds; fails after `limitMs` of it. */
  async until(condition: () => boolean, limitMs: number, what: string): Promise<void> {
    await this.clock.run(limitMs, condition)
    assert.ok(condition(), `within ${limitMs} virtual ms: ${what}`)
  }

  /** Lets virtual time pass until `work` is settled, then returns or throws what it did. */
  async during<T>(work: Promise<T>): Promise<T> {
    let settled = false
    const done = work.finally(() => {
      settled = true
    })
    done.catch(() => undefined)
    await this.clock.run(600_000, () => settled)
    assert.ok(settled, 'the work goes on after ten virtual minutes')
    return done
  }
}

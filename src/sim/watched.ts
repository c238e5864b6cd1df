/**
 * Presents a simulated swarm to the dashboard. The peer that created the run is shown as "this peer". Details about other peers that it
 * could not know in a real swarm are read from them directly. Watching only reads state, so it does not change the simulation's results.
 */

import { consensusLevels } from '../average/period.ts'
import { withSeals } from '../envs/identity/privacy/arguments.ts'
import type { Ending, Link, Observed } from '../observe/dashboard/source.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { learnerSettings } from '../peer/run/run.ts'
import { peerStatus } from '../peer/status.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Replica } from '../ports/replica.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { GrapevineError } from '../util/errors.ts'
import { algorithmOf } from '../wire/manifest.ts'
import type { FaultRecord } from './faults.ts'
import { MAX_WATCHED_MIXES } from './limits.ts'
import type { SimulatedNode } from './node.ts'
import type { Curves } from './recorder.ts'
import type { NodeEvent } from './simulate.ts'

type Row = PeerStatus['peers'][number]

/** What the dashboard needs from outside the simulation. */
export interface Onlooker {
  /** Milliseconds of a real, monotonic clock. */
  readonly now: () => number
  /** The simulation's settings, for the page to list. */
  readonly settings: unknown
  /** Plays the creator's policy in real time, until the returned function is called. */
  readonly play: (
    settings: LearnerSettings,
    replica: () => Promise<Replica>,
    show: Parameters<NonNullable<Observed['watch']>>[0],
    failed: (message: string) => void,
  ) => () => void
  /** Called when the viewer asks to end the simulation. */
  readonly stop: () => void
}

export class WatchedSwarm implements Observed {
  readonly facts: Observed['facts']
  readonly commands: Observed['commands']
  readonly watch: Observed['watch']
  readonly #nodes: readonly SimulatedNode[]
  readonly #onlooker: Onlooker
  readonly #listeners = new Set<(event: PeerEvent) => void>()
  readonly #startedAtMs: number
  /** The pairs of peers that have averaged since the last `stats` event. `#shown` counts the creator's `mix` events since then. */
  #mixed = new Map<string, Link>()
  #shown = 0
  #links: readonly Link[] = []
  #lastStats: { readonly atMs: number; readonly steps: number } | null = null
  #stepsPerSecond: number | null = null
  #distance: number | null = null
  /** The creator's last known status, which is shown while it is down. */
  #last: PeerStatus | null = null
  #pause: PromiseWithResolvers<void> | null = null
  #over: Ending | null = null

  constructor(nodes: readonly SimulatedNode[], settings: PeerSettings, onlooker: Onlooker) {
    this.#nodes = nodes
    this.#onlooker = onlooker
    this.#startedAtMs = onlooker.now()
    const creator = nodes[0]!
    const { manifest } = creator.run!
    this.facts = {
      manifest: withSeals(manifest, manifest.nonce),
      settings: onlooker.settings,
      consensus: consensusLevels(algorithmOf(manifest)),
    }
    this.commands = {
      pause: () => {
        this.#pause ??= Promise.withResolvers()
      },
      resume: () => this.resume(),
      stop: () => {
        this.resume()
        onlooker.stop()
      },
    }
    const learner = learnerSettings(manifest, settings, creator.id, false)
    this.watch = (show, failed) => onlooker.play(learner, () => this.#replica(), show, failed)
  }

  /** While the viewer has paused the simulation, a promise that resolves on resume. Otherwise null. */
  get held(): Promise<void> | null {
    return this.#pause?.promise ?? null
  }

  resume(): void {
    this.#pause?.resolve()
    this.#pause = null
  }

  status(): PeerStatus {
    const [creator, ...others] = this.#nodes
    const { peer, network } = creator!
    if (peer !== null && network !== null && !this.#over) {
      const own = peerStatus(peer, { network, clock: creator!.clock }, this.#onlooker.now() - this.#startedAtMs)
      const peers = others.map((node, i) => ({ ...rowOf(node, own), name: `node-${i + 1}` }))
      this.#last = {
        ...own,
        peerName: 'node-0',
        swarm: { steps: peers.reduce((sum, { steps }) => sum + (steps ?? 0), own.steps), stepsPerSecond: null },
        stepsPerSecond: this.#stepsPerSecond,
        consensusDistance: this.#distance,
        peers,
      }
    }
    if (this.#last === null) throw new GrapevineError('not_running', 'local', 'The simulation has not begun.')
    return { ...this.#last, paused: this.#pause !== null }
  }

  ending(): Ending | null {
    return this.#over
  }

  statistics(): Readonly<Record<string, number>> {
    return this.#over ? {} : (this.#nodes[0]!.learner?.progress().statistics ?? {})
  }

  learnerCpuMs(): null {
    return null
  }

  invitation(): null {
    return null
  }

  readonly links = (): readonly Link[] => this.#links

  on(listener: (event: PeerEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * Handles a simulated peer's event. Each averaging step emits a `mix` event, thousands a second, so only some of the creator's are passed
   * on; the rest appear as links between peers.
   */
  take({ node, seconds: _, ...event }: NodeEvent): void {
    if (event.event === 'mix') {
      const [a, b] = [this.#nodes[node]!.id, event.with]
      this.#mixed.set(a < b ? `${a} ${b}` : `${b} ${a}`, { a, b })
      if (node !== 0 || this.#shown++ >= MAX_WATCHED_MIXES) return
    } else if (node !== 0 || event.event === 'stats') return
    this.#emit(event as PeerEvent)
  }

  fault(record: FaultRecord): void {
    const peers = record.peers.length === 0 ? '' : ` peers ${record.peers.join(', ')}`
    this.#emit({ event: 'warning', code: 'fault', message: `At ${record.seconds.toFixed(1)} s of the simulation: ${record.do}${peers}.` })
  }

  /** Emits the creator's `stats` after a round, with the exact consensus distance, at most once per `periodMs` of real time. */
  round(curves: Curves, periodMs: number): void {
    const nowMs = this.#onlooker.now()
    if (this.#lastStats !== null && nowMs - this.#lastStats.atMs < periodMs) return
    if (this.#last?.search === undefined) this.#distance = curves.consensusDistance.at(-1) ?? null
    const { learner, network } = this.#nodes[0]!
    if (learner === null || network === null) return
    const { steps, updates, returnMean, episodes } = learner.progress()
    this.#stepsPerSecond = this.#lastStats === null ? null : ((steps - this.#lastStats.steps) * 1_000) / (nowMs - this.#lastStats.atMs)
    this.#lastStats = { atMs: nowMs, steps }
    this.#links = [...this.#mixed.values()]
    this.#mixed = new Map()
    this.#shown = 0
    this.#emit({
      event: 'stats',
      steps,
      updates,
      stepsPerSecond: this.#stepsPerSecond,
      returnMean,
      episodes,
      peers: this.#nodes.filter(({ peer }) => peer !== null).length - 1,
      consensusDistance: this.#distance,
      ...network.counters(),
    })
  }

  /** Call when the simulation is over. The page keeps showing its last state. */
  end(rounds: number): void {
    if (this.#over) return
    const { steps } = this.status()
    this.#over = { hasFailed: false, message: `The simulation is over after ${rounds} rounds.` }
    this.#emit({ event: 'stopped', reason: `the simulation is over after ${rounds} rounds`, steps })
  }

  async #replica(): Promise<Replica> {
    const { learner } = this.#nodes[0]!
    if (learner === null || this.#over) throw new GrapevineError('not_running', 'local', 'This peer does not run any more.')
    return learner.snapshot()
  }

  #emit(event: PeerEvent): void {
    for (const listener of this.#listeners) listener(event)
  }
}

/** Another peer's row, with its true state and progress. Its trust score and refusals are as the creator sees them. */
function rowOf(node: SimulatedNode, creator: PeerStatus): Row {
  const known = creator.peers.find(({ id }) => id === node.id)
  const progress = node.learner?.progress() ?? null
  return {
    mixes: 0,
    refused: 0,
    trust: 1,
    muted: false,
    heardSecondsAgo: 0,
    mixedSecondsAgo: null,
    causes: {},
    connected: false,
    relayed: false,
    trusted: false,
    stepsPerSecond: null,
    paused: false,
    mixedBytes: 0,
    ...known,
    id: node.id,
    state: node.peer === null ? 'left' : 'alive',
    steps: progress?.steps ?? null,
    returnMean: progress?.returnMean ?? null,
    version: progress?.updates ?? null,
  }
}

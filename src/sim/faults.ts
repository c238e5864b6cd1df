/**
 * Carries out the steps of a scenario: partitions, link faults, crashes and pauses. Each starts at its time, and is undone when its
 * duration is over. Every fault is recorded for the report, with the peers that it affected, and so is every step that has not happened.
 */
import type { VirtualClock } from './clock.ts'
import type { Cut, FaultyWires, WireState } from './network/faulty-wires.ts'
import type { SimulatedNode } from './node.ts'
import type { ScenarioStep } from './scenario.ts'
import { Timeline } from './timeline.ts'

/** One fault that a scenario injected into a swarm. */
export interface FaultRecord {
  /** Virtual seconds since the start of training. */
  readonly seconds: number
  /**
   * When the fault is undone, in virtual seconds, or null if it has no set duration. If the duration is a percentage of the run, this is
   * null until the fault is undone.
   */
  readonly untilSeconds: number | null
  readonly do:
    | 'partition'
    | 'flap'
    | 'half-open'
    | 'heal'
    | 'crash'
    | 'restart'
    | 'checkpoint'
    | 'resume'
    | 'pause'
    | 'freeze'
    | 'hold'
    | 'slow'
    | 'latency'
    | 'bandwidth'
    | 'loss'
    | 'duplicate'
    | 'reorder'
    | 'skew'
  readonly peers: readonly number[]
}

/** A step of the scenario that did not happen as asked. A crash has ended only when its peers are back in the swarm. */
export interface MissedFault extends Pick<FaultRecord, 'do' | 'peers'> {
  /** The step's number in the scenario, from 1 on. */
  readonly step: number
  readonly never: 'began' | 'ended'
  /** Set if the step could not begin because its peers were down. Otherwise the run was too short for it. */
  readonly werePeersDown?: true
}

/** The kinds of scenario step that do nothing to a peer that is down. */
const NEEDS_RUNNING_PEER: readonly ScenarioStep['do'][] = ['pause', 'freeze', 'hold', 'checkpoint']

/** Ends a fault. If that takes virtual time, the function returns a promise. */
type Undo = () => unknown

export interface FaultSurroundings {
  readonly clock: VirtualClock
  readonly wires: FaultyWires
  readonly nodes: readonly SimulatedNode[]
  /** Call after cutting links. Connections across the cut are then closed after the keep-alive timeout. */
  readonly watchSevered: () => void
  readonly onFault: (record: FaultRecord) => void
}

export class Faults {
  /** The error from a simulated crash or restart that itself failed. That is a bug in Grapevine, and must be shown to the user. */
  failure: { readonly error: unknown } | null = null
  readonly timeline: Timeline
  readonly records: FaultRecord[] = []
  readonly #surroundings: FaultSurroundings
  readonly #everybody: readonly number[]
  readonly #steps: readonly ScenarioStep[]
  /** For each step, whether it has yet to begin or yet to end. Null once the step is over. */
  readonly #pending: (Pick<MissedFault, 'never' | 'werePeersDown'> | null)[]

  /** Schedules all steps, with their times counted from now. */
  constructor(steps: readonly ScenarioStep[], around: FaultSurroundings) {
    this.timeline = new Timeline(around.clock)
    this.#surroundings = around
    this.#everybody = around.nodes.map(({ index }) => index)
    this.#steps = steps
    this.#pending = steps.map(() => ({ never: 'began' }))
    for (const [index, step] of steps.entries()) this.timeline.after(step.at, () => this.#beginStep(index, step))
  }

  /** The steps that have not begun or not ended so far. */
  get missed(): MissedFault[] {
    return this.#steps.flatMap((step, index) => {
      const pending = this.#pending[index]
      return pending ? { step: index + 1, do: step.do, peers: this.#peersOf(step), ...pending } : []
    })
  }

  /** Whether the scenario has a `resume` step at a fixed virtual time that is still to come. */
  get willResume(): boolean {
    return this.#steps.some((step, index) => step.do === 'resume' && typeof step.at === 'number' && this.#pending[index]?.never === 'began')
  }

  #peersOf(step: ScenarioStep): readonly number[] {
    return ('peers' in step ? step.peers : undefined) ?? this.#everybody
  }

  #beginStep(index: number, step: ScenarioStep): void {
    const { timeline, records } = this
    const [peers, lasting, seconds] = [this.#peersOf(step), 'for' in step ? step.for : undefined, timeline.seconds]
    if (NEEDS_RUNNING_PEER.includes(step.do) && peers.every((peer) => this.#surroundings.nodes[peer]!.peer === null)) {
      this.#pending[index] = { never: 'began', werePeersDown: true }
      return
    }
    const record = { seconds, untilSeconds: typeof lasting === 'number' ? seconds + lasting / 1_000 : null, do: step.do, peers }
    const place = records.push(record) - 1
    this.#surroundings.onFault(record)
    this.#pending[index] = { never: 'ended' }
    const end = async (work: unknown): Promise<void> => {
      await work
      this.#pending[index] = null
    }
    const applied = this.#apply(step, peers)
    if (typeof applied !== 'function' || lasting === undefined) {
      this.#inBackground(end(applied))
      return
    }
    const undo = (): void => {
      records[place] = { ...record, untilSeconds: record.untilSeconds ?? timeline.seconds }
      this.#inBackground(end(applied()))
    }
    timeline.after(lasting, undo, step.at)
  }

  /** Injects one fault. Returns a function that undoes it, the promise of a step that takes time, or null. */
  #apply(step: ScenarioStep, peers: readonly number[]): Undo | Promise<unknown> | null {
    const { wires, nodes } = this.#surroundings
    switch (step.do) {
      case 'partition':
        return this.#cut(peers, step.direction ?? 'both', false)
      case 'half-open':
        return this.#cut(peers, 'both', true)
      case 'flap':
        return this.#flap(peers, step.every)
      case 'heal':
        wires.cuts.clear()
        return null
      case 'crash':
        return this.#each(peers, (node) => {
          this.#inBackground(node.crash())
          return () => node.restart()
        })
      case 'restart':
        return Promise.all(peers.map((peer) => nodes[peer]!.restart()))
      case 'checkpoint':
        for (const peer of peers) nodes[peer]!.checkpoint()
        return null
      case 'resume':
        return Promise.all(peers.map((peer) => nodes[peer]!.resume()))
      case 'pause':
        return this.#each(peers, ({ clock }) => {
          clock.hold()
          return () => clock.release()
        })
      case 'freeze':
        return this.#each(peers, ({ clock, index }) => {
          const heal = this.#cut([index], 'both', false)
          const sinceMs = this.#surroundings.clock.now()
          clock.hold()
          return () => {
            heal()
            clock.release(this.#surroundings.clock.now() - sinceMs)
          }
        })
      case 'hold':
        return this.#each(peers, (node) => {
          const { peer } = node
          if (peer !== null) this.#inBackground(peer.training.pause())
          return () => (node.peer === peer ? peer?.training.resume() : undefined)
        })
      case 'slow':
        return this.#each(peers, (node) => {
          const before = node.slowness
          node.slowness = step.times
          return () => {
            node.slowness = before
          }
        })
      case 'latency':
        return this.#wires(peers, { latencyMs: step.latency })
      case 'bandwidth':
        return this.#wires(peers, { bytesPerMs: step.rate })
      case 'loss':
        return this.#wires(peers, { loss: step.probability })
      case 'duplicate':
        return this.#wires(peers, { duplication: step.probability })
      case 'reorder':
        return this.#wires(peers, { reordering: step.probability, reorderingMs: step.late })
      case 'skew':
        for (const peer of peers) nodes[peer]!.clock.skewSeconds = step.by
        return null
    }
  }

  #cut(peers: readonly number[], direction: 'both' | 'in' | 'out', silent: boolean): () => void {
    const { wires, watchSevered } = this.#surroundings
    const inside = new Set(peers)
    const outside = new Set(this.#everybody.filter((peer) => !inside.has(peer)))
    const cuts: Cut[] = []
    if (direction !== 'in') cuts.push({ from: inside, to: outside, silent })
    if (direction !== 'out') cuts.push({ from: outside, to: inside, silent })
    for (const cut of cuts) wires.cuts.add(cut)
    if (!silent) watchSevered()
    return () => {
      for (const cut of cuts) wires.cuts.delete(cut)
    }
  }

  /** Alternately cuts and restores the links, for `everyMs` each. */
  #flap(peers: readonly number[], everyMs: number): () => void {
    const { clock } = this.#surroundings
    let heal: (() => void) | null = null
    let cancel = () => {}
    const turn = () => {
      if (heal === null) heal = this.#cut(peers, 'both', false)
      else {
        heal()
        heal = null
      }
      cancel = clock.after(everyMs, turn)
    }
    turn()
    return () => {
      cancel()
      heal?.()
    }
  }

  #wires(peers: readonly number[], change: Partial<WireState>): () => void {
    return this.#each(peers, (node) => {
      const wire = this.#surroundings.wires.peers[node.index]!
      const before = { ...wire }
      Object.assign(wire, change)
      return () => {
        for (const key of Object.keys(change) as (keyof WireState)[]) Object.assign(wire, { [key]: before[key] })
      }
    })
  }

  #each(peers: readonly number[], act: (node: SimulatedNode) => Undo): Undo {
    const undos = peers.map((peer) => act(this.#surroundings.nodes[peer]!))
    return () => Promise.all(undos.map((undo) => undo()))
  }

  /** Runs a crash or restart in the background, since both take virtual time, and records its failure. */
  #inBackground(work: Promise<void>): void {
    work.catch((error: unknown) => {
      this.failure ??= { error }
    })
  }
}

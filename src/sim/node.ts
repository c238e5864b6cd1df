/** One simulated machine: its clock, its speed, its network address, and the real peer that runs on it. The peer can crash and restart. */

import type { PacedCore } from '../learn/calls.ts'
import { StepPace } from '../learn/step-pace.ts'
import type { PeerEvent } from '../observe/events.ts'
import type { LedgerEntry } from '../peer/gossip/snapshots/exchange/ledger.ts'
import { joinRun } from '../peer/joining/join.ts'
import type { PeerOptions } from '../peer/options.ts'
import { Peer } from '../peer/peer.ts'
import { learnerSettings, type PeerPorts, type Run } from '../peer/run/run.ts'
import type { Pace } from '../platform/inline/learner.ts'
import { MemoryStorage } from '../platform/inline/storage.ts'
import { inlineWorkers } from '../platform/inline/workers.ts'
import type { Clock } from '../ports/clock.ts'
import type { Learner } from '../ports/learner.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Network, PeerId } from '../ports/network.ts'
import type { LearnerState } from '../ports/replica.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { peerIdText } from '../util/addresses/peer-id.ts'
import { messageOf } from '../util/errors.ts'
import { seededRandom } from '../util/random.ts'
import type { Attack, Knowledge } from './hostile/attack.ts'
import { hostileLearner, hostileNetwork } from './hostile/kinds.ts'
import { FIRST_CONNECTIONS, REJOIN_ADDRESSES, REJOIN_MS } from './limits.ts'
import { NodeClock } from './node-clock.ts'

/** What all nodes of a simulation share. */
export interface NodeContext {
  readonly clock: Clock
  readonly seed: number
  readonly settings: PeerSettings
  readonly updateMs: number
  readonly learning: boolean
  readonly makeCore: (settings: LearnerSettings) => Promise<PacedCore>
  readonly network: (node: SimulatedNode) => Network
  readonly peerOptions: Partial<Pick<PeerOptions, 'pace' | 'view' | 'keepDeltas' | 'isGuest'>>
  readonly isGuest: (id: PeerId) => boolean
  /** The addresses of all running nodes, for a node that restarts. */
  readonly addresses: () => readonly string[]
  readonly emit: (node: number, event: PeerEvent) => void
  /** How the node with this index attacks, or null if it is honest. */
  readonly attack: (node: number) => { readonly attack: Attack; readonly knowledge: Knowledge } | null
}

const NO_LOG = { debug() {}, info() {}, warn() {}, error() {} }
const NEVER = new AbortController().signal

export class SimulatedNode {
  readonly index: number
  readonly id: PeerId
  readonly clock: NodeClock
  /** The factor by which this node computes more slowly than the others. */
  slowness = 1
  /** The error with which the node's learner failed, if it did. */
  failure: unknown
  readonly #context: NodeContext
  readonly #hostility: ReturnType<NodeContext['attack']>
  #incarnation = 0
  #life: { readonly ports: PeerPorts; readonly run: Run; readonly peer: Peer } | null = null
  /** The node's current or most recent learner core. */
  #core: PacedCore | null = null
  /** While the node is down, the parameters that it had when it crashed. */
  #parametersAtCrash: Float32Array | null = null
  /** The learner core that was created for the node's next start. */
  #nextCore: PacedCore | null = null
  /** The sum, over all restarts, of the parameters after rejoining minus those lost in the crash. */
  #rejoinShift: Float64Array | null = null
  /** The pairwise exchanges that were unsettled when the node crashed: it did not know whether both sides had applied them. */
  #ledgerBefore: LedgerEntry[] = []
  /** Counts starts and crashes, so that a restart which keeps failing to join is cancelled by the next crash. */
  #startsAndCrashes = 0
  #bytesBefore = 0
  #faultBefore: string | null = null
  #madeBefore = { steps: 0, updates: 0 }
  /** The network of the node's last restart, so that a crash can stop it even before the node has joined. */
  #joining: Network | null = null
  #saved: { readonly run: Run; readonly state: LearnerState; readonly addresses: readonly string[] } | null = null

  /** By default, `id` is derived from the seed and `index`. */
  constructor(context: NodeContext, index: number, id = simulatedPeerId(context.seed, index)) {
    this.#context = context
    this.index = index
    this.id = id
    this.clock = new NodeClock(context.clock)
    this.#hostility = context.attack(index)
  }

  get honest(): boolean {
    return this.#hostility === null
  }

  /** `peer`, `network`, `run` and `learner` are null while the node is down. */
  get peer(): Peer | null {
    return this.#life?.peer ?? null
  }

  get network(): Network | null {
    return this.#life?.ports.network ?? null
  }

  get run(): Run | null {
    return this.#life?.run ?? null
  }

  get learner(): Learner | null {
    return this.#life?.run.learner ?? null
  }

  /** The node's learner core, which is kept after a crash. Null before the first start. Use `replica` to read the parameters. */
  get core(): PacedCore | null {
    return this.#core
  }

  /**
   * The update count by which the simulator times its rounds. A peer that splits each training iteration with other peers makes more
   * updates per own environment step than it would alone, so the count is capped at what its steps would give alone.
   */
  get pacedUpdates(): number {
    const {
      updates,
      steps,
      description: { group },
    } = this.#core!
    return group === undefined ? updates : Math.min(updates, (steps * group.updates) / group.steps)
  }

  /** The environment steps and `pacedUpdates`, including those before any crash. */
  get made(): { readonly steps: number; readonly updates: number } {
    const { steps, updates } = this.#madeBefore
    return { steps: steps + this.#core!.steps, updates: updates + this.pacedUpdates }
  }

  /** A description of the last error that an environment of this node threw, even before a crash. Null if none has thrown. */
  get environmentFault(): string | null {
    return this.#core!.progress(false, null).actors?.lastFault ?? this.#faultBefore
  }

  /** Copies the node's parameters into `into` [n], even if the node is down. */
  replica(into: Float32Array): Float32Array {
    if (this.#parametersAtCrash !== null) into.set(this.#parametersAtCrash)
    else this.#core!.snapshot({ parameters: into, target: null })
    return into
  }

  /** The node's unsettled exchanges, including those from before any crash, with the parameter changes that they made. */
  get ledger(): readonly LedgerEntry[] {
    return [...this.#ledgerBefore, ...(this.#life?.peer.averaging.ledger() ?? [])]
  }

  /**
   * Settles the exchanges that this node's crash left open, if they are in `applied`. The response of such an exchange was still in flight,
   * and the initiator did apply its half.
   */
  settle(applied: ReadonlySet<string>): void {
    this.#ledgerBefore = this.#ledgerBefore.filter(({ role, exchange }) => role === 'initiator' || !applied.has(exchange))
  }

  get crashed(): boolean {
    return this.#ledgerBefore.length > 0
  }

  /** The total change in this replica that was caused by rejoining after crashes. Null if the node has never rejoined. */
  get taken(): Float64Array | null {
    return this.#rejoinShift
  }

  /** The bytes that the node has sent, including those before any crash. */
  get bytesOut(): number {
    return this.#bytesBefore + (this.network?.counters().bytesOut ?? 0)
  }

  /** Creates what the peer depends on (network, clock, storage and workers) for a start or restart, and starts the network. */
  async open(): Promise<PeerPorts> {
    const { clock } = this
    const { seed, updateMs, makeCore, settings: own } = this.#context
    const joined = this.#context.network(this)
    const hostility = this.#hostility
    const network = hostility === null ? joined : hostileNetwork(joined, hostility.attack, hostility.knowledge)
    await network.start(NEVER)
    const slowness = () => this.slowness
    const stepPace = new StepPace(own.maxStepsPerSecond)
    let [made, counted] = [0, 0]
    const pace: Pace = {
      get updateMs() {
        return updateMs * slowness()
      },
      sliceUpdates: 1,
      isSimulated: this.#context.learning,
      steps: {
        // Each step of a slow machine counts as several.
        waitMs(nowMs, steps, next = 0) {
          counted += (steps - made) * slowness()
          made = steps
          return stepPace.waitMs(nowMs, counted, next * slowness())
        },
      },
    }
    const workers = inlineWorkers(clock, pace, async (settings) => {
      this.#nextCore = await makeCore(settings)
      return this.#nextCore
    })
    const random = seededRandom(seed, 'node', this.index, this.#startsAndCrashes++)
    return { network, clock, random, log: NO_LOG, storage: new MemoryStorage(), workers }
  }

  /** A copy of `run` with a new learner for this node. */
  async ownCopy(run: Run, ports: PeerPorts): Promise<Run> {
    const learner = await ports.workers.learner(learnerSettings(run.manifest, this.#context.settings, this.id, this.index > 0))
    // In a hyperparameter search, a learner must know how many peers joined before it. Tell it directly, because all simulated peers start
    // at once, before any has heard of another.
    await learner.search({ kind: 'place', place: this.index - 1 })
    return this.#disguised({ ...run, learner })
  }

  /** Creates the peer for a start or restart, without starting it. */
  begin(run: Run, ports: PeerPorts, knownAddresses: readonly string[]): void {
    const { settings, peerOptions, emit } = this.#context
    this.#incarnation = Math.max(this.#incarnation + 1, this.clock.unixSeconds())
    const peer = new Peer(run, ports, {
      ...peerOptions,
      incarnation: this.#incarnation,
      minPeriodMs: settings.minPeriodMs,
      averageGradients: settings.averageGradients,
      knownAddresses,
      waitForPeers: 0,
      ledger: { countsGuests: true },
      // Only trusted peers join a gradient-averaging group, so an attacker is marked as untrusted in such a run.
      trust: !this.#context.isGuest(this.id) && (this.honest || run.cooperation.way !== 'gradients'),
      emit: (event) => emit(this.index, event),
    })
    this.#useCore(this.#nextCore!)
    this.#life = { ports, run, peer }
    run.learner.failed.catch((error: unknown) => {
      this.failure = error
      emit(this.index, { event: 'error', code: 'learner_failed', message: messageOf(error) })
    })
  }

  #useCore(core: PacedCore): void {
    const before = this.#parametersAtCrash
    if (before !== null) {
      this.#madeBefore = this.made
      this.#faultBefore = this.environmentFault
    }
    this.#core = core
    this.#parametersAtCrash = null
    if (before === null) return
    const after = this.replica(new Float32Array(before.length))
    this.#rejoinShift ??= new Float64Array(before.length)
    for (let i = 0; i < before.length; i++) this.#rejoinShift[i]! += after[i]! - before[i]!
  }

  /** On an attacker, wraps the learner so that its snapshots are false. Parameter deltas are forged by the attacker's network instead. */
  #disguised(run: Run): Run {
    if (this.#hostility === null || run.manifest.averaging.rule === 'changes') return run
    return { ...run, learner: hostileLearner(run.learner, this.#hostility.attack, this.#hostility.knowledge) }
  }

  /** The node crashes: connections break, nothing is saved. */
  async crash(): Promise<void> {
    const life = this.#life
    this.#startsAndCrashes++
    this.#life = null
    const joining = this.#joining
    this.#joining = null
    if (life === null) return joining?.stop()
    const { network, workers } = life.ports
    // Copy the parameters now, because stopping the workers below frees their memory.
    this.#parametersAtCrash = this.replica(new Float32Array(life.run.parameterCount))
    this.#bytesBefore += network.counters().bytesOut
    this.#ledgerBefore.push(...life.peer.averaging.ledger())
    await network.stop()
    await life.peer.stop()
    await workers.stop()
  }

  /** Saves the learner for `resume`, unless the node is down. */
  checkpoint(): void {
    if (this.#life === null || !this.#context.learning) return
    const { run, peer } = this.#life
    this.#saved = {
      run: { ...run, source: undefined, learned: peer.learned() },
      state: this.#core!.saveState({ replay: true }),
      addresses: peer.membership.addressBook(),
    }
  }

  /** Restarts the node from its last checkpoint. If it has no checkpoint, it joins the swarm again like a new peer. */
  async resume(): Promise<void> {
    if (this.#saved === null) return this.restart()
    if (this.#life !== null || this.#joining !== null) return
    const { state, addresses } = this.#saved
    const ports = await this.open()
    const run = await this.ownCopy(this.#saved.run, ports)
    await run.learner.restoreState(state)
    this.begin(run, ports, addresses)
    // The checkpoint's steps and updates were counted before the crash.
    this.#madeBefore = { steps: this.#madeBefore.steps - this.#core!.steps, updates: this.#madeBefore.updates - this.pacedUpdates }
    await this.peer!.start()
  }

  /** Restarts the node as a joiner, retrying until it gets into the swarm. */
  async restart(): Promise<void> {
    if (this.#life !== null || this.#joining !== null) return
    const { addresses, emit } = this.#context
    // Python is allowed, because the run belongs to this simulation and its user named the environment.
    // A simulated run has no secret, so a peer that is no guest joins as one that was given `--trust`.
    const settings = { ...this.#context.settings, allowPython: true, ...(!this.#context.isGuest(this.id) && { trustGiven: true as const }) }
    const ports = await this.open()
    this.#joining = ports.network
    const turn = this.#startsAndCrashes
    while (turn === this.#startsAndCrashes) {
      const all = addresses()
      const known =
        all.length <= REJOIN_ADDRESSES
          ? all
          : Array.from({ length: FIRST_CONNECTIONS }, () => all[Math.floor(ports.random.uniform() * all.length)]!)
      try {
        const warn = (code: string, message: string) => emit(this.index, { event: 'warning', code, message })
        const { run, joined } = await joinRun(known, settings, ports, NEVER, warn)
        const { from, version, digest } = joined
        if (turn !== this.#startsAndCrashes) break
        this.begin(this.#disguised(run), ports, known)
        emit(this.index, { event: 'joined', run: run.id, from, version, digest })
        await this.#life!.peer.start()
        return
      } catch {
        // No peer answers, or none has the time to send its weights; others may be there later.
        await this.clock.sleep(REJOIN_MS)
      }
    }
    await ports.network.stop()
  }
}

/** A well-formed Ed25519 peer id without a key. */
export function simulatedPeerId(seed: number, index: number): PeerId {
  const random = seededRandom(seed, 'identity', index)
  const key = Uint8Array.from({ length: 32 }, () => random.uint32() & 255)
  const id = peerIdText(Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20, ...key))!
  // Using the id as a property name makes V8 intern the string, so that every peer's maps can compare it by address, which is faster.
  return Object.keys({ [id]: true })[0]!
}

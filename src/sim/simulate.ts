/**
 * Simulates a swarm of N real peers, running the daemon's own code, on virtual time and an in-memory network, all from one seed. Two
 * simulations with the same settings are bit-identical, on any machine.
 */

import type { PeerEvent } from '../observe/events.ts'
import type { Manifest } from '../wire/manifest.ts'
import { VirtualClock } from './clock.ts'
import { coreMaker, simulatedRun } from './cores.ts'
import { accountOf, settleCrashed } from './drift.ts'
import type { FaultRecord, MissedFault } from './faults.ts'
import { freeSwarm } from './free.ts'
import { STOP_LIMIT_MS } from './limits.ts'
import { lockstepSwarm } from './lockstep.ts'
import { type End, errorOf, failuresOf, missedWarning, type SimulationWarning } from './mishaps.ts'
import type { SimulatedNode } from './node.ts'
import type { SimulateSettings } from './options.ts'
import { type Curves, Recorder } from './recorder.ts'
import { type Between, honestSteps, type Swarm, type SwarmContext } from './swarm.ts'

/** How a simulation ended; the last line of `grapevine simulate --json`. Unknown numbers are null. */
export interface SimulationSummary {
  readonly event: 'summary'
  readonly nodes: number
  /** The number of rounds that were simulated. */
  readonly rounds: number
  readonly seed: number
  /** The consensus distance (the replicas' root mean square distance from their mean) at the start, and after each round. */
  readonly consensusDistance: readonly number[]
  /**
   * With learning off, the unexplained drift of the swarm's mean: norm(final mean - initial mean - ledger) / initial root mean square norm.
   * The ledger is the drift that crashes and half-applied exchanges explain. For push-sum, the mean is weighted and includes messages in
   * transit. Null with learning on, or if a push-sum peer crashed.
   */
  readonly meanDrift: number | null
  /** Mean return of the last 100 episodes of each peer. */
  readonly returns: readonly (number | null)[]
  /** The bytes sent by all peers. */
  readonly bytes: number
  /** The run's duration. Like all times of a simulation, it counts from the start of training. */
  readonly virtualSeconds: number
  /** SHA-256 (hex) over the parameters of all replicas, in the order of the peers. */
  readonly digest: string
}

/** A simulation's summary and detailed results. */
export interface SimulationResult {
  readonly summary: SimulationSummary
  readonly curves: Curves
  /** The averaging settings from the run's manifest, with `auto` resolved. */
  readonly averaging: Manifest['averaging']
  /** The faults that the scenario injected. */
  readonly faults: readonly FaultRecord[]
  /** The scenario's steps that never began, or never ended. */
  readonly missedFaults: readonly MissedFault[]
  /** The problems that would have been errors with `strict`. */
  readonly warnings: readonly SimulationWarning[]
}

/** A peer's event, with the peer's index (0 for the creator) and the virtual time. */
export type NodeEvent = PeerEvent & { readonly node: number; readonly seconds: number }

/** Callbacks for observing, pausing and stopping a running simulation. */
export interface SimulationHooks {
  readonly onEvent?: (event: NodeEvent) => void
  readonly onFault?: (record: FaultRecord) => void
  /** Called after the start and after every round. */
  readonly onRound?: (round: number, curves: Curves, replicas: readonly Float32Array[]) => void
  /** Called once, before the first round. */
  readonly onSwarm?: (nodes: readonly SimulatedNode[]) => void
  /** Called once, after the last round and before the peers stop. */
  readonly onEnd?: (nodes: readonly SimulatedNode[]) => void
  /** Called before each round. If it returns a promise, the round waits for it. */
  readonly held?: () => Promise<void> | null
  readonly between?: Between
  /** Ends the simulation after the round under way. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Runs a simulation. Rejects with a GrapevineError if the run cannot be created or a strict simulation has a warning, and with the
 * learner's error if learning fails in lock step.
 */
export async function runSimulation(settings: SimulateSettings, ...watchers: readonly SimulationHooks[]): Promise<SimulationResult> {
  const clock = new VirtualClock()
  /** The virtual time at which training started. Null while the peers connect, which does not count as part of the run. */
  let startMs: number | null = null
  const elapsedMs = (): number => (startMs === null ? 0 : clock.now() - startMs)
  /** Set during teardown, whose events are not reported. */
  let over = false
  const newRun = simulatedRun(settings)
  const peer = { ...settings.peer, run: { newRun } }
  const context: SwarmContext = {
    clock,
    settings: { ...settings, peer },
    seed: newRun.seed,
    makeCore: coreMaker(settings),
    onFault: (record) => {
      for (const hooks of watchers) hooks.onFault?.(record)
    },
    emit: (node, event) => {
      if (!over) for (const hooks of watchers) hooks.onEvent?.({ ...event, node, seconds: elapsedMs() / 1_000 })
    },
    between: watchers.find(({ between }) => between)?.between ?? null,
  }
  const swarm = settings.mode === 'lockstep' ? await lockstepSwarm(context) : await freeSwarm(context)
  startMs = clock.now()
  try {
    return withMishaps(await measure(swarm, settings, newRun.seed, elapsedMs, watchers), swarm, settings)
  } finally {
    over = true
    // Keep the virtual clock running, because stopping peers may wait for timers.
    await clock.during(Promise.all(swarm.nodes.map((node) => node.crash())), STOP_LIMIT_MS)
  }
}

type Measured = Pick<SimulationResult, 'summary' | 'curves' | 'averaging'>

function withMishaps(measured: Measured, { nodes, faults, isStuck }: Swarm, { scenario, strict }: SimulateSettings): SimulationResult {
  const missedFaults = faults?.missed ?? []
  const outage = nodes.every(({ peer }) => peer === null) ? 'down' : 'down or paused'
  const end: End = { seconds: measured.summary.virtualSeconds, outage: isStuck ? outage : null }
  const warnings = [...failuresOf(nodes), ...(missedFaults.length > 0 ? [missedWarning(missedFaults, scenario, end)] : [])]
  if (strict && warnings[0]) throw errorOf(warnings[0], missedFaults)
  return { ...measured, faults: [...(faults?.records ?? [])], missedFaults, warnings }
}

async function measure(
  swarm: Swarm,
  settings: SimulateSettings,
  seed: number,
  elapsedMs: () => number,
  watchers: readonly SimulationHooks[],
): Promise<Measured> {
  const recorder = new Recorder(swarm.nodes)
  const { curves } = recorder
  for (const { onSwarm } of watchers) onSwarm?.(swarm.nodes)
  recorder.record(elapsedMs())
  for (const { onRound } of watchers) onRound?.(0, curves, recorder.replicas)
  const ended = () => watchers.some(({ signal }) => signal?.aborted)
  let rounds = 0
  while (rounds < settings.rounds && !ended()) {
    await Promise.all(watchers.map(({ held }) => held?.()))
    if (ended()) break
    await swarm.round(++rounds)
    settleCrashed(swarm.nodes)
    recorder.record(elapsedMs())
    for (const { onRound } of watchers) onRound?.(rounds, curves, recorder.replicas)
    const reached = curves.returnMean.at(-1) ?? null
    if (settings.untilReturn !== null && reached !== null && reached >= settings.untilReturn) break
    if (settings.untilSteps !== undefined && (honestSteps(swarm.nodes) >= settings.untilSteps || swarm.isStuck)) break
    if (settings.strict && failuresOf(swarm.nodes).length > 0) break
  }
  for (const { onEnd } of watchers) onEnd?.(swarm.nodes)
  const summary: SimulationSummary = {
    event: 'summary',
    nodes: settings.nodes,
    rounds,
    seed,
    consensusDistance: curves.consensusDistance,
    meanDrift: settings.learning ? null : recorder.meanDrift(accountOf(swarm.nodes)),
    returns: recorder.returns(),
    bytes: curves.bytes.at(-1)!,
    virtualSeconds: curves.virtualSeconds.at(-1)!,
    digest: recorder.digest(),
  }
  return { summary, curves, averaging: swarm.averaging }
}

/**
 * Records a few observations of each evaluated episode, and the rewards between them. From these traces, peer/evaluating/continuation.ts
 * estimates what would follow a time limit. The recorder sits beneath all wrappers, because each policy has its own normalisers.
 */

import { sizeOf } from '../../envs/contract/spaces.ts'
import { wasIdle } from '../../envs/contract/team-rows.ts'
import type { VectorBuffers, VectorEnvironment } from '../../envs/contract/types.ts'
import { overlay } from '../../envs/wrappers/layer.ts'
import type { Trace } from '../../ports/evaluator.ts'

/** The most points of a trace before its last one. A longer episode keeps every second point, then every fourth, and so on. */
const MOST_POINTS = 32

/** The most values of a point. Neighbouring values of a larger observation, such as an image, are added up. */
const MOST_FEATURES = 64

class Recording {
  readonly points: Trace['points'][number][] = []
  steps = 0
  earned = 0
  #stride = 1

  get isPointDue(): boolean {
    return this.steps % this.#stride === 0
  }

  add(observation: Float32Array): void {
    this.points.push(this.#pointAt(observation))
    if (this.points.length <= MOST_POINTS) return
    this.#stride *= 2
    this.points.splice(0, this.points.length, ...this.points.filter(({ step }) => step % this.#stride === 0))
  }

  ended(observation: Float32Array, isTruncated: boolean): Trace {
    return { points: [...this.points.filter(({ step }) => step < this.steps), this.#pointAt(observation)], isTruncated }
  }

  #pointAt(observation: Float32Array): Trace['points'][number] {
    const features: number[] = Array(Math.min(observation.length, MOST_FEATURES)).fill(0)
    for (let i = 0; i < observation.length; i++) features[Math.floor((i * features.length) / observation.length)]! += observation[i]!
    return { step: this.steps, earned: this.earned, features }
  }
}

/** With several agents, a trace has the observations of all of them, and the sum of their rewards. */
export class Tracer {
  /** The environment that the caller must wrap and step. */
  readonly environment: VectorEnvironment
  /** Set this before a reset. Nothing is recorded while it is false. */
  isOn = false
  readonly #inner: VectorEnvironment
  readonly #agents: number
  /** A copy of the latest observations, which the wrappers change in place. */
  #latest = new Float32Array(0)
  readonly #running: Recording[] = []
  /** For each environment, the episode that the last step ended, if it ended one. */
  readonly #ended: (Trace | undefined)[] = []

  constructor(inner: VectorEnvironment) {
    this.#inner = inner
    this.#agents = inner.team?.agents ?? 1
    this.environment = overlay(inner, {
      reset: (seed, observations) => {
        inner.reset(seed, observations)
        if (!this.isOn) return
        this.#latest = observations.slice()
        for (let row = 0; row < inner.count; row += this.#agents) this.#begin(row)
      },
      step: (actions, out) => {
        inner.step(actions, out)
        if (!this.isOn) return
        this.#latest.set(out.observations)
        for (let row = 0; row < inner.count; row += this.#agents) this.#stepped(row, out)
      },
      restarted: (flags, observations) => {
        for (let row = 0; this.isOn && row < inner.count; row += this.#agents) if (flags[row] === 1) this.#restarted(row, observations)
      },
    })
  }

  /** The trace of the episode that the last step ended in `row`, or else of the running one, as if it were truncated now. */
  traceOf(row: number): Trace | undefined {
    return this.isOn ? (this.#ended[row] ?? this.#running[row]!.ended(this.#of(this.#latest, row), true)) : undefined
  }

  #stepped(row: number, { rewards, terminated, truncated, finalObservations }: VectorBuffers): void {
    const { team } = this.#inner
    this.#ended[row] = undefined
    if (wasIdle(team, row)) {
      this.#begin(row)
      return
    }
    const recording = this.#running[row]!
    recording.steps++
    let isTruncated = false
    for (let agent = row; agent < row + this.#agents; agent++) {
      recording.earned += this.#inner.taskReward?.(agent) ?? rewards[agent]!
      isTruncated ||= truncated[agent] === 1 && terminated[agent] === 0
    }
    if ((team?.over[row] ?? terminated[row]! | truncated[row]!) === 0) {
      if (recording.isPointDue) recording.add(this.#of(this.#latest, row))
      return
    }
    this.#ended[row] = recording.ended(this.#of(finalObservations, row), isTruncated)
    this.#begin(row)
  }

  /** The wrapper timeLimit truncates an episode by restarting its row. */
  #restarted(row: number, observations: Float32Array): void {
    const [recording, latest] = [this.#running[row]!, this.#of(this.#latest, row)]
    if (recording.steps > 0) this.#ended[row] = recording.ended(latest, true)
    latest.set(this.#of(observations, row))
    this.#begin(row)
  }

  #begin(row: number): void {
    this.#running[row] = new Recording()
    this.#running[row].add(this.#of(this.#latest, row))
  }

  /** The observations of the environment whose first row is `row`. */
  #of(observations: Float32Array, row: number): Float32Array {
    const width = sizeOf(this.#inner.observationSpace)
    return observations.subarray(row * width, (row + this.#agents) * width)
  }
}

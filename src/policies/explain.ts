/**
 * Measures which parts of the observation a policy relies on: the return that is lost when one part at a time is shuffled (permutation
 * importance, Breiman 2001, https://doi.org/10.1023/A:1010933404324). At each step, the shuffled part takes its values from a random step
 * of an undisturbed evaluation.
 */

import type { Engine } from '../engines/engine.ts'
import { findEnvironment, makeVectorEnv } from '../envs/registry.ts'
import type { BoxSpace, VectorEnvironment } from '../envs/types.ts'
import { changingObservations, overlay } from '../envs/wrappers/layer.ts'
import { spansOf } from '../envs/wrappers/spans.ts'
import type { ActingReplica } from '../learn/evaluate/episode-runner.ts'
import { type EvaluationOptions, Evaluator } from '../learn/evaluate/evaluate.ts'
import { type Played, playedVector } from '../learn/evaluate/match.ts'
import type { OpponentChoice } from '../learn/evaluate/opponents.ts'
import { MAX_EVALUATION_ROWS, MAX_EXPLAINED_PARTS, MAX_REMEMBERED_BYTES, MAX_REMEMBERED_ROWS } from '../learn/limits.ts'
import type { Importance } from '../ports/play.ts'
import { seededRandom } from '../util/random.ts'

interface Part {
  readonly name: string
  /** The indices of the part's values in a flat observation. */
  readonly columns: readonly number[]
}

/**
 * Splits an observation into the parts to shuffle: its declared parts if it has several, otherwise its single values or an image's
 * channels. If there are more than MAX_EXPLAINED_PARTS values or channels, neighbours are grouped.
 */
export function partsOf(space: BoxSpace, names: readonly string[] = []): readonly Part[] {
  const spans = spansOf(space)
  const range = (from: number, size: number, step = 1) => Array.from({ length: Math.ceil(size / step) }, (_, i) => from + i * step)
  if (spans.length > 1) return spans.map(({ from, size }, i) => ({ name: space.parts![i]!.name, columns: range(from, size) }))
  const { low, shape } = space
  const last = shape.at(-1) ?? 1
  const together = Math.ceil(last / MAX_EXPLAINED_PARTS)
  return range(0, last, together).map((from) => {
    const members = range(from, Math.min(together, last - from))
    const called = (i: number) => names[i] ?? `${shape.length > 1 ? 'channel' : 'value'} ${i}`
    const name = members.length === 1 ? called(from) : `${called(from)} to ${called(members.at(-1)!)}`
    return { name, columns: members.flatMap((member) => range(member, low.length - member, last)) }
  })
}

export class Explainer {
  readonly #parts: readonly Part[]
  readonly #evaluator: Evaluator
  /** The part being shuffled. Null during the undisturbed evaluation, which records the observations to draw from. */
  #hidden: Part | null = null

  /** Throws the errors of the environment registry and the wrappers, and `network_mismatch`. */
  constructor(played: Played, engine: Engine, episodes: number, opponent?: OpponentChoice) {
    const { id, options } = played.environment
    const inner = makeVectorEnv(id, Math.min(episodes, MAX_EVALUATION_ROWS), options)
    this.#parts = partsOf(inner.observationSpace, findEnvironment(id, options).observationNames)
    this.#evaluator = new Evaluator(
      playedVector(played, inner, opponent, (seen) => this.#over(seen)),
      played.network,
      engine,
    )
  }

  /** Evaluates once undisturbed and once per shuffled part, yielding after each step. Returns the most important part first. */
  *explain(replica: ActingReplica, options: EvaluationOptions): Generator<undefined, readonly Importance[]> {
    this.#hidden = null
    const whole = yield* this.#evaluator.play(replica, options)
    const parts: Importance[] = []
    for (const part of this.#parts) {
      this.#hidden = part
      const what = `with part ${parts.length + 1} of ${this.#parts.length} shuffled`
      const { mean } = yield* this.#evaluator.play(replica, { ...options, progress: (now) => options.progress?.(now, what) })
      parts.push({ part: part.name, mean, lost: whole.mean - mean })
    }
    return parts.sort((a, b) => b.lost - a.lost)
  }

  dispose(): void {
    this.#evaluator.dispose()
  }

  #over(inner: VectorEnvironment): VectorEnvironment {
    const width = inner.observationSpace.low.length
    const room = Math.max(1, Math.min(MAX_REMEMBERED_ROWS, Math.floor(MAX_REMEMBERED_BYTES / (width * Float32Array.BYTES_PER_ELEMENT))))
    const remembered = new Float32Array(room * width)
    const random = seededRandom('explain')
    let seen = 0
    const pass = (observations: Float32Array, row: number) => {
      const at = row * width
      if (this.#hidden === null) {
        // Reservoir sampling: every observation so far has the same chance of being kept.
        const place = seen < room ? seen : Math.floor(random.uniform() * (seen + 1))
        seen++
        if (place < room) remembered.set(observations.subarray(at, at + width), place * width)
      } else {
        const from = Math.floor(random.uniform() * Math.min(seen, room)) * width
        for (const column of this.#hidden.columns) observations[at + column] = remembered[from + column]!
      }
    }
    return overlay(inner, changingObservations(inner, pass))
  }
}

/**
 * Measures which parts of the observation a policy relies on: the return that is lost when one part at a time is shuffled (permutation
 * importance, Breiman 2001, https://doi.org/10.1023/A:1010933404324). At each step, the shuffled part takes its values from a random step
 * of an undisturbed evaluation. Each column of a table is a part. In a Sequence, each real row takes that column from a random row of that
 * evaluation, and the padding rows and their flags stay as they are.
 */

import type { Engine } from '../engines/engine.ts'
import { presentRows, strideOf } from '../envs/contract/columns.ts'
import { axesOf, type Span, spansOf } from '../envs/contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../envs/contract/types.ts'
import { findEnvironment } from '../envs/registry.ts'
import { changingObservations, overlay } from '../envs/wrappers/layer.ts'
import type { ActingReplica } from '../learn/evaluate/episode-runner.ts'
import { Evaluator } from '../learn/evaluate/evaluate.ts'
import { evaluatedInstances } from '../learn/evaluate/instances.ts'
import { type Played, playedVector } from '../learn/evaluate/match.ts'
import type { OpponentChoice } from '../learn/evaluate/opponents.ts'
import type { EvaluationOptions } from '../learn/evaluate/options.ts'
import { MAX_EVALUATION_ROWS, MAX_EXPLAINED_PARTS, MAX_REMEMBERED_BYTES, MAX_REMEMBERED_ROWS } from '../learn/limits.ts'
import type { Importance } from '../ports/play.ts'
import { seededRandom } from '../util/random.ts'

interface Part {
  readonly name: string
  /** The indices of the part's values in a flat observation or, if `sequence` is set, in each of its rows. */
  readonly columns: readonly number[]
  readonly sequence?: Span
}

/**
 * Splits an observation into the parts to shuffle: its declared parts if it has several, otherwise its single values or an image's
 * channels. A Sequence, and a part whose index is among `tables`, is split into its columns. `names` are those of a single part's values,
 * channels or columns.
 */
export function partsOf(space: BoxSpace, names: readonly string[] = [], tables: readonly number[] = []): readonly Part[] {
  const spans = spansOf(space)
  const isAlone = spans.length === 1
  return spans.flatMap((span, i): Part[] => {
    const { from, size, rows } = span
    const { name = '', columns: own } = space.parts?.[i] ?? {}
    const split = (count: number, called: (index: number) => string) =>
      grouped(count, called).map((part) => ({ ...part, name: isAlone ? part.name : `${name}: ${part.name}` }))
    const everyRow =
      (count: number) =>
      (part: Part): Part => ({
        ...part,
        columns: part.columns.flatMap((k) => range(from + k, size - k, count)),
      })
    if (rows?.isSequence || tables.includes(i)) {
      const count = rows?.columns ?? axesOf(space, i)[1]!
      const given = own ?? (isAlone && names.length === count ? names : [])
      // The columns of one field, such as kind[0] and kind[1] of a one-hot value, are shuffled together.
      const fields = [...Map.groupBy(range(0, count), (k) => given[k]?.replace(/\[\d+\]$/, '') ?? `column ${k}`)]
      return split(fields.length, (k) => fields[k]![0])
        .map((part) => ({ ...part, columns: part.columns.flatMap((k) => fields[k]![1]) }))
        .map(rows?.isSequence ? (part) => ({ ...part, sequence: span }) : everyRow(count))
    }
    if (!isAlone) return [{ name, columns: range(from, size) }]
    const last = space.shape.at(-1) ?? 1
    return split(last, (k) => names[k] ?? `${space.shape.length > 1 ? 'channel' : 'value'} ${k}`).map(everyRow(last))
  })
}

/** One part for each of `count` indices. If there are more than MAX_EXPLAINED_PARTS, neighbours are grouped. */
function grouped(count: number, called: (index: number) => string): Part[] {
  const together = Math.ceil(count / MAX_EXPLAINED_PARTS)
  return range(0, count, together).map((from) => {
    const columns = range(from, Math.min(together, count - from))
    return { name: columns.length === 1 ? called(from) : `${called(from)} to ${called(columns.at(-1)!)}`, columns }
  })
}

function range(from: number, size: number, step = 1): number[] {
  return Array.from({ length: Math.ceil(size / step) }, (_, i) => from + i * step)
}

/** The indices in `values` at which the real (not padding) rows of a Sequence begin, for the observation that starts at index `at`. */
function rowStarts(values: Float32Array, at: number, { from, rows }: Span): number[] {
  const stride = strideOf(rows!)
  return range(at + from, presentRows(values, at + from, rows!) * stride, stride)
}

export class Explainer {
  readonly #parts: readonly Part[]
  readonly #evaluator: Evaluator
  /** The part being shuffled. Null during the undisturbed evaluation, which records the observations to draw from. */
  #shuffled: Part | null = null

  /** Throws the errors of the environment registry and the wrappers, and `network_mismatch`. */
  constructor(played: Played, engine: Engine, episodes: number, opponent?: OpponentChoice) {
    const { id, options } = played.environment
    const inner = evaluatedInstances(played.environment, options, {
      copies: Math.min(episodes, MAX_EVALUATION_ROWS),
      wrappers: played.wrappers,
    })
    const tables = played.wrappers.flatMap((wrapper) =>
      wrapper.id === 'table' && !wrapper.options.turned ? Number(wrapper.options.part ?? 0) : [],
    )
    this.#parts = partsOf(inner.observationSpace, findEnvironment(id, options).observationNames, tables)
    this.#evaluator = new Evaluator(
      playedVector(played, inner, opponent, (seen) => this.#withShuffling(seen)),
      played.network,
      engine,
    )
  }

  /** Evaluates once undisturbed and once per shuffled part, yielding after each step. Returns the most important part first. */
  *explain(replica: ActingReplica, options: EvaluationOptions): Generator<undefined, readonly Importance[]> {
    this.#shuffled = null
    const whole = yield* this.#evaluator.play(replica, options)
    const parts: Importance[] = []
    for (const part of this.#parts) {
      this.#shuffled = part
      const what = `with part ${parts.length + 1} of ${this.#parts.length} shuffled`
      const { mean } = yield* this.#evaluator.play(replica, { ...options, progress: (now) => options.progress?.(now, what) })
      parts.push({ part: part.name, mean, lost: whole.mean - mean })
    }
    return parts.sort((a, b) => b.lost - a.lost)
  }

  dispose(): void {
    this.#evaluator.dispose()
  }

  #withShuffling(inner: VectorEnvironment): VectorEnvironment {
    const width = inner.observationSpace.low.length
    const room = Math.max(1, Math.min(MAX_REMEMBERED_ROWS, Math.floor(MAX_REMEMBERED_BYTES / (width * Float32Array.BYTES_PER_ELEMENT))))
    const remembered = new Float32Array(room * width)
    const random = seededRandom('explain')
    let seen = 0
    /** For each Sequence, where its rows begin in `remembered`. */
    const known = new Map<Span, readonly number[]>()
    const shuffleRows = (observations: Float32Array, at: number, sequence: Span, columns: readonly number[]) => {
      if (!known.has(sequence))
        known.set(
          sequence,
          range(0, Math.min(seen, room)).flatMap((place) => rowStarts(remembered, place * width, sequence)),
        )
      const starts = known.get(sequence)!
      for (const to of starts.length === 0 ? [] : rowStarts(observations, at, sequence)) {
        const from = starts[Math.floor(random.uniform() * starts.length)]!
        for (const column of columns) observations[to + column] = remembered[from + column]!
      }
    }
    const pass = (observations: Float32Array, row: number) => {
      const at = row * width
      if (this.#shuffled === null) {
        // Reservoir sampling: every observation so far has the same chance of being kept.
        const place = seen < room ? seen : Math.floor(random.uniform() * (seen + 1))
        seen++
        known.clear()
        if (place < room) remembered.set(observations.subarray(at, at + width), place * width)
      } else if (this.#shuffled.sequence !== undefined) {
        shuffleRows(observations, at, this.#shuffled.sequence, this.#shuffled.columns)
      } else {
        const from = Math.floor(random.uniform() * Math.min(seen, room)) * width
        for (const column of this.#shuffled.columns) observations[at + column] = remembered[from + column]!
      }
    }
    // Drop `ignore`, so that an environment keeps stepping after its last episode. Otherwise its frozen observation would be recorded
    // repeatedly.
    const { ignore: _, ...stepped } = overlay(inner, changingObservations(inner, pass))
    return stepped
  }
}

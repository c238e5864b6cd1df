/** Brings an observation whose Sequences are lists of rows into the form that a policy computes with. Throws `shape` and `observation`. */
import { product } from '../engines/layout/slices.ts'
import type { PolicyFacts } from '../ports/policy.ts'
import { assignedName, assignment } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'

type Rows = readonly ArrayLike<number>[]

/**
 * The environment's observation, flattened. A Sequence may instead be a list of its rows, without flags or padding. If there are other
 * parts, the observation is then a list with one entry for each part, of which the others are flat.
 */
export type Observation = ArrayLike<number> | Rows | readonly (ArrayLike<number> | Rows)[]

export interface Flattened {
  /** The flat observation, in which each Sequence is padded or cut to the rows that it had room for in training. */
  readonly flat: ArrayLike<number>
  /** For each Sequence, the rows that were cut: [rows, columns], without flags. */
  readonly beyond: readonly number[][]
}

export function flattened({ sequences, observationShape, network }: PolicyFacts, observation: Observation): Flattened {
  if (sequences === undefined) return { flat: observation as ArrayLike<number>, beyond: [] }
  const width = product(observationShape)
  const isAlone = sequences[0]!.rows * (sequences[0]!.columns + 1) === width
  const misfit = (what: string) => {
    const form = isAlone ? `a list of rows of ${sequences[0]!.columns} numbers` : 'a list of its parts, with a list of rows for a Sequence'
    const message = `${what}. Give ${form}, or ${width} numbers with flags and padding. Methods other than act take such a list only within a batch.`
    return new GrapevineError('shape', 'local', message)
  }
  if (typeof observation[0] === 'number') {
    if (observation.length !== width) throw misfit(`The observation has ${observation.length} numbers`)
    return { flat: observation as ArrayLike<number>, beyond: [] }
  }
  const flat: number[] = []
  const beyond = sequences.map((): number[] => [])
  for (const part of isAlone ? [observation] : Array.from(observation as ArrayLike<unknown>)) {
    const index = sequences.findIndex(({ from }) => from === flat.length)
    if (!isList(part)) throw misfit('A part of the observation is no list')
    if (index < 0) {
      for (const value of Array.from(part)) flat.push(finite(value))
      continue
    }
    const { name, from, rows, columns } = sequences[index]!
    if (part.length > rows && !network.parts?.some(({ table }) => table?.isSequence)) {
      const message = `"${name}" has ${part.length} rows, and the dense layers of this policy read at most ${rows}; train with a larger ${assignedName('maxRows')}, or with ${assignment('observationLayout', 'table')}.`
      throw new GrapevineError('shape', 'local', message)
    }
    for (const [i, row] of Array.from(part).entries()) {
      if (!isList(row) || row.length !== columns) throw misfit(`Row ${i} of "${name}" is no list of ${columns} numbers`)
      for (const value of Array.from(row)) (i < rows ? flat : beyond[index]!).push(finite(value))
      if (i < rows) flat.push(1)
    }
    while (flat.length < from + rows * (columns + 1)) flat.push(0)
  }
  if (flat.length !== width) throw misfit('The parts of the observation do not have the sizes of those in training')
  return { flat, beyond }
}

function isList(value: unknown): value is ArrayLike<unknown> {
  return Array.isArray(value) || ArrayBuffer.isView(value)
}

/** `value` as a float32. */
function finite(value: unknown): number {
  if (typeof value === 'number' && Number.isFinite(Math.fround(value))) return Math.fround(value)
  throw new GrapevineError('observation', 'local', `The observation has ${value} where a finite number belongs.`)
}

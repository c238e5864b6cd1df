/**
 * How the vector that a program shares with its daemon maps to the vector of its run. The two differ where the program lists its tensors in another
 * order, or has buffers that the run was created without.
 */

import { programSlices } from '../../../engines/layout/slices.ts'
import { counterparts } from '../../../learn/networks/program-tensors.ts'
import type { Slice } from '../../../ports/model.ts'
import type { ProgramOffer, ProgramSpec } from '../../../ports/program.ts'

/** `length` numbers that begin at `inProgram` in one vector and at `inRun` in the other. */
export interface Stretch {
  readonly inProgram: number
  readonly inRun: number
  readonly length: number
}

export interface Arrangement {
  /** In the order of the run; together they cover its vector. */
  readonly stretches: readonly Stretch[]
  /** Names of the program's buffers that the run does not have. */
  readonly unshared: readonly string[]
  /** The slices of the run's vector that hold variances. */
  readonly variances: readonly Slice[]
}

/** `run` fits the offer (`checkProgram`). */
export function arrange(offer: ProgramOffer, run: ProgramSpec): Arrangement {
  const own = programSlices(offer.spec)
  const { matched, extra } = counterparts(own, programSlices(run))
  const variances = new Set(offer.variances)
  return {
    stretches: matched.map(({ ours, theirs }) => ({ inProgram: ours!.offset, inRun: theirs.offset, length: theirs.length })),
    unshared: extra.map(({ name }) => name),
    variances: matched.filter(({ ours }) => variances.has(ours!.name)).map(({ theirs }) => theirs),
  }
}

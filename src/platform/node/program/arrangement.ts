/**
 * Maps the parameter vector that a user's training loop (the program) shares with its daemon to the parameter vector of the run. The two
 * differ if the program lists its tensors in another order, or has buffers (tensors that are not trained, as in PyTorch) that the run was
 * created without.
 */

import { programSlices } from '../../../engines/layout/slices.ts'
import { counterparts } from '../../../learn/networks/program-tensors.ts'
import type { Slice } from '../../../ports/model.ts'
import type { ProgramOffer, ProgramSpec } from '../../../ports/program.ts'

/** A contiguous range of `length` values that starts at `inProgram` in the program's vector and at `inRun` in the run's vector. */
export interface Stretch {
  readonly inProgram: number
  readonly inRun: number
  readonly length: number
}

export interface Arrangement {
  /** The stretches in the run's order. Together they cover the run's whole vector. */
  readonly stretches: readonly Stretch[]
  /** Names of the program's buffers that the run does not have. */
  readonly unshared: readonly string[]
  /** The slices of the run's vector that hold variances. */
  readonly variances: readonly Slice[]
}

/**
 * Matches the program's tensors to those of the run. `run` must already have passed `checkProgram` for this offer, which is the program's
 * description of itself.
 */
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

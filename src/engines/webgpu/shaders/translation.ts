/** What the function that translates one step to a kernel is given. */
import type { Step } from '../../plan/steps.ts'
import type { Code, Count } from './kernel.ts'
import type { Matrix } from './matrix.ts'

export interface Translation {
  /** The batch size. */
  readonly rows: Count
  /**
   * Statements that store `v` at `row` and `column` of `matrix`. They include the pointwise steps on that matrix that come next in the
   * plan, which then need no kernel of their own.
   */
  storing(matrix: Matrix): Code
  /** The packed kernel whose transposed copy `step` reads, and its first row that the step needs. */
  weightsOf(step: Step): { readonly weights: number; readonly panelRows: number; readonly firstRow: number }
}

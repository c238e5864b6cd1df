/** Writes a plan's steps as kernels/assembly/program.ts reads them: as records of 32-bit words in the kernels' memory. */
import { STEP_FIELDS, STEP_KINDS, type Step } from '../plan/steps.ts'

export const STEP_WORDS = STEP_FIELDS.length

/** Writes `steps` into `words` one after the other. */
export function writeSteps(steps: readonly Step[], words: Uint32Array): void {
  steps.forEach((step, index) => {
    STEP_FIELDS.forEach((field, place) => {
      words[index * STEP_WORDS + place] = field === 'kind' ? STEP_KINDS.indexOf(step.kind) : (step[field] ?? 0)
    })
  })
}

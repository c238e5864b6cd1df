/** The shared Int32 array in which a client's thread shows what it is doing, so that a hang or a crash can be named. */

/** What happens in each stage, as the subject of a sentence. `load` runs only Grapevine's own code, and has no deadline. */
const STAGES = {
  load: 'loading what tries it',
  import: 'importing it',
  make: 'its function "make"',
  reset: 'its reset()',
  step: 'its step()',
  check: 'a call of its environment',
  build: 'its function',
  pass: 'a pass through its model',
} as const

export type Stage = keyof typeof STAGES

const NAMES = Object.keys(STAGES) as Stage[]

const STAGE = 0
/** The index of the count of the environment's calls. */
export const CALLS = 1
/** The index of a flag that is 1 once either thread knows that the module is asynchronous. */
export const REMOTE = 2
export const PROGRESS_WORDS = 3

export function enter(progress: Int32Array, stage: Stage): void {
  Atomics.store(progress, STAGE, NAMES.indexOf(stage))
}

export function stageOf(progress: Int32Array): { readonly stage: Stage; readonly subject: string } {
  const stage = NAMES[Atomics.load(progress, STAGE)]!
  return { stage, subject: STAGES[stage] }
}

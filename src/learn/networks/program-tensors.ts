/** Matches the tensors of a user's training loop to those of a run by name, in any order, with or without `torch.compile`. */

interface Named {
  readonly name: string
}

export interface Counterparts<T> {
  /** Each tensor of the run, in the run's order, with the loop's tensor of the same name, or undefined if the loop has none. */
  readonly matched: readonly { readonly theirs: T; readonly ours: T | undefined }[]
  /** The loop's tensors that the run does not have. */
  readonly extra: readonly T[]
}

/** The prefix that `torch.compile` inserts into a module's tensor names. The Python package strips it, but stored runs may have it. */
const COMPILED = /(?<=^|\.)_orig_mod\./g

export function counterparts<T extends Named>(own: readonly T[], ofRun: readonly T[]): Counterparts<T> {
  const left = new Map(own.map((tensor) => [tensor.name, tensor]))
  const matched = ofRun.map((theirs) => {
    const ours = left.get(theirs.name) ?? left.get(theirs.name.replace(COMPILED, ''))
    if (ours !== undefined) left.delete(ours.name)
    return { theirs, ours }
  })
  return { matched, extra: [...left.values()] }
}

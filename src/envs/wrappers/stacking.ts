/** The layout of a frame stack and the loops that keep it, for the wrapper frameStack and for trained policies. */

/** One part of a stacked observation: `cells` cells of `depth` values each, for which the last `frames` frames are kept, oldest first. */
export interface StackedRun {
  readonly cells: number
  readonly depth: number
  readonly frames: number
}

export function stackedWidth(runs: readonly StackedRun[]): number {
  return runs.reduce((sum, { cells, depth, frames }) => sum + cells * depth * frames, 0)
}

/** Adds the observation at `source[from]` to the stack at `stack[to]`. The first observation of an episode replaces every frame. */
export function pushFrame(
  runs: readonly StackedRun[],
  source: Float32Array,
  from: number,
  stack: Float32Array,
  to: number,
  isFirst: boolean,
): void {
  for (const { cells, depth, frames } of runs) {
    const size = cells * depth
    if (frames === 1) stack.set(source.subarray(from, from + size), to)
    else {
      // One copy shifts all cells. It moves each cell's oldest frame into the cell before, where the new frame overwrites it.
      stack.copyWithin(to, to + depth, to + size * frames)
      for (let frame = isFirst ? 0 : frames - 1; frame < frames; frame++)
        for (let channel = 0; channel < depth; channel++)
          scatter(source, from + channel, depth, stack, to + frame * depth + channel, depth * frames, cells)
    }
    from += size
    to += size * frames
  }
}

function scatter(source: Float32Array, from: number, step: number, target: Float32Array, to: number, stride: number, count: number): void {
  for (const end = from + count * step; from < end; from += step, to += stride) target[to] = source[from]!
}

/**
 * Copies parameters between an arena, which holds them padded and reordered for the kernels (packing.ts), and a flat array in canonical
 * order, which is the same for all engines. The array passes through a staging buffer in the kernels' memory, piece by piece.
 */

import type { Block } from '../plan/packing.ts'
import type { KernelExports } from './kernels/load.ts'
import type { Heap } from './kernels/memory.ts'

/** read: canonical = arena. write: arena = canonical. add: arena += canonical. The numbers must match kernels/assembly/packing.ts. */
const DIRECTIONS = { read: 0, write: 1, add: 2 }
export type Direction = keyof typeof DIRECTIONS

/** The size of one piece in floats, small enough to stay in the L1 cache. */
const PIECE_FLOATS = 4_096

/** One staging buffer per heap. A heap belongs to one thread, so its networks can share the buffer. */
const stages = new WeakMap<Heap, Float32Array>()

/** Copies or adds the parameters between an arena and `canonical`, as `direction` says. `arena` is the arena's address in bytes. */
export function repack(
  kernels: KernelExports,
  heap: Heap,
  blocks: readonly Block[],
  direction: Direction,
  arena: number,
  canonical: Float32Array,
): void {
  if (!stages.has(heap)) stages.set(heap, heap.floats(heap.allocate(4 * (PIECE_FLOATS + 1)), PIECE_FLOATS + 1))
  const stage = stages.get(heap)!
  for (const { slice, rows, columns, run, paddedRun, offset, panel, column } of blocks) {
    const unbroken = run === paddedRun ? rows : run
    for (let row = 0; row < rows;) {
      // A piece is whole rows with no padding between them, or a part of one long row.
      const height = Math.max(1, Math.min(unbroken - (row % unbroken), Math.floor(PIECE_FLOATS / columns)))
      const packed = arena + 4 * (offset + 8 * (Math.floor(row / run) * paddedRun + (row % run)))
      for (let c = 0; c < columns; c += PIECE_FLOATS) {
        const width = Math.min(PIECE_FLOATS, columns - c)
        const at = slice.offset + row * columns + c
        // V8 copies shared memory byte by byte unless source and destination have the same alignment.
        const skew = (canonical.byteOffset / 4 + at) % 2
        if (direction !== 'read') stage.set(canonical.subarray(at, at + height * width), skew)
        kernels.repack(DIRECTIONS[direction], packed, stage.byteOffset + 4 * skew, height, width, column + c, panel)
        if (direction === 'read') canonical.set(stage.subarray(skew, skew + height * width), at)
      }
      row += height
    }
  }
}

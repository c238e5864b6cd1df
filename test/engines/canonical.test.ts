/** Parameters between the canonical order and packed arenas, against the layout's formula. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Packing } from '../../src/engines/plan/packing.ts'
import { type Direction, repack } from '../../src/engines/wasm/canonical.ts'
import { loadKernels } from '../../src/engines/wasm/kernels/load.ts'
import { createMemory, Heap } from '../../src/engines/wasm/kernels/memory.ts'
import type { Slice } from '../../src/ports/model.ts'

for (const build of ['deterministic', 'relaxed', 'wide'] as const) {
  test(`${build}: padded rows, shared panels, and tensors longer than a piece are written, added to and read`, (context) => {
    const heap = new Heap(createMemory())
    const kernels = loadKernels(heap.memory, build)
    if (kernels === null) return context.skip('this machine cannot run the build')
    let count = 0
    const slice = (rows: number, columns: number) => {
      count += rows * columns
      return { offset: count - rows * columns, length: rows * columns, shape: [rows, columns] } as unknown as Slice
    }
    const packing = new Packing()
    packing.kernel([slice(9, 3), slice(9, 22)], 3, 8)
    packing.kernel([slice(200, 64)], 8, 8)
    packing.kernel([slice(2, 4_101)], 2, 8)
    packing.flat([slice(1, 5), slice(1, 9_001)])
    const values = Float32Array.from({ length: count }, (_, i) => i + 1)
    const expected = new Float32Array(packing.size)
    for (const { slice, columns, run, paddedRun, offset, panel, column } of packing.blocks) {
      for (let i = 0; i < slice.length; i++) {
        const [row, c] = [Math.floor(i / columns), column + (i % columns)]
        expected[offset + (c >> 3) * panel + 8 * (Math.floor(row / run) * paddedRun + (row % run)) + (c % 8)] = values[slice.offset + i]!
      }
    }
    const arena = heap.allocate(4 * packing.size)
    const move = (direction: Direction, array: Float32Array) => repack(kernels.exports, heap, packing.blocks, direction, arena, array)
    move('write', values)
    assert.deepEqual(heap.floats(arena, packing.size).slice(), expected)
    move('add', values)
    const read = new Float32Array(count + 1).subarray(1)
    move('read', read)
    assert.deepEqual(
      read,
      values.map((value) => 2 * value),
    )
  })
}

/**
 * Transposes packed W [columns / 8][rows][8] to packed W^T [rows / 8][columns][8]; rows and columns are multiples of 8. The gradient at a
 * layer's input is D W^T, which with a packed W^T is the same gemm as the forward pass. Blocks of eight by eight are contiguous on both
 * sides, so the copy runs at cache speed: 0.5 to 20 microseconds per update.
 */
export function transpose(w: usize, target: usize, rows: i32, columns: i32): void {
  for (let j = 0; j < columns; j += 8) {
    for (let i = 0; i < rows; i += 8) {
      const from = w + (<usize>(j * rows + i * 8) << 2)
      const to = target + (<usize>(i * columns + j * 8) << 2)
      quarter(from, to)
      quarter(from + 16, to + 128)
      quarter(from + 128, to + 16)
      quarter(from + 144, to + 144)
    }
  }
}

/** Transposes one 4x4 quarter of an 8x8 block. */
// @ts-ignore: decorator
@inline
function quarter(from: usize, to: usize): void {
  const r0 = v128.load(from), r1 = v128.load(from, 32), r2 = v128.load(from, 64), r3 = v128.load(from, 96)
  const t0 = v128.shuffle<f32>(r0, r1, 0, 4, 1, 5), t1 = v128.shuffle<f32>(r0, r1, 2, 6, 3, 7)
  const t2 = v128.shuffle<f32>(r2, r3, 0, 4, 1, 5), t3 = v128.shuffle<f32>(r2, r3, 2, 6, 3, 7)
  v128.store(to, v128.shuffle<f32>(t0, t2, 0, 1, 4, 5))
  v128.store(to, v128.shuffle<f32>(t0, t2, 2, 3, 6, 7), 32)
  v128.store(to, v128.shuffle<f32>(t1, t3, 0, 1, 4, 5), 64)
  v128.store(to, v128.shuffle<f32>(t1, t3, 2, 3, 6, 7), 96)
}

/**
 * Copies weights between a plain row-major matrix and the packed form that the kernels read, which stores panels of eight columns one after
 * another (see src/engines/plan/packing.ts).
 */

/** The order must match DIRECTIONS in ../../canonical.ts. */
const enum Direction { READ, WRITE, ADD }

/**
 * `plain` is a contiguous [rows, columns] matrix. `packed` is the address of its first row in panel 0, and `column` is its first column in
 * the packed tensor. `panel` is the distance between panels in floats.
 */
export function repack(direction: Direction, packed: usize, plain: usize, rows: i32, columns: i32, column: i32, panel: i32): void {
  const stride = <usize>columns << 2
  for (let c = 0; c < columns; ) {
    const lane = (column + c) & 7
    const isWhole = lane == 0 && c + 8 <= columns
    let p = packed + (<usize>(((column + c) >> 3) * panel + lane) << 2)
    let q = plain + (<usize>c << 2)
    for (const end = p + (<usize>rows << 5); p < end; p += 32, q += stride) {
      if (isWhole) {
        moveFour(direction, p, q)
        moveFour(direction, p + 16, q + 16)
      } else if (direction == Direction.READ) store<f32>(q, load<f32>(p))
      else store<f32>(p, direction == Direction.ADD ? load<f32>(p) + load<f32>(q) : load<f32>(q))
    }
    c += isWhole ? 8 : 1
  }
}

// @ts-ignore: decorator
@inline
function moveFour(direction: Direction, packed: usize, plain: usize): void {
  if (direction == Direction.READ) v128.store(plain, v128.load(packed))
  else if (direction == Direction.WRITE) v128.store(packed, v128.load(plain))
  else v128.store(packed, f32x4.add(v128.load(packed), v128.load(plain)))
}

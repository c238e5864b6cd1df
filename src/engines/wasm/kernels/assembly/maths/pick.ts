/** Fills `into` [rows, width] with the rows of `source` whose numbers are in `from` [rows]. */
export function pick(source: usize, from: usize, into: usize, rows: i32, width: i32): void {
  const stride = <usize>width << 2
  for (let k: usize = 0; k < stride; k += 4) {
    for (let row: usize = 0; row < <usize>rows; row++) store<u32>(into + row * stride + k, load<u32>(source + load<u32>(from + (row << 2)) * stride + k))
  }
}

/**
 * One step of a gated recurrent unit with N units [Cho et al. 2014, arXiv 1406.1078] in PyTorch's form, and its backward pass:
 *   r = sigmoid(x_r + s_r), z = sigmoid(x_z + s_z), n = tanh(x_n + r s_n), h_t = (1 - z) n + z h_tm1
 * The caller computes x = W_x input + b_x and s = W_h h_tm1 + b_h, each [rows, 3 N] in the order r, z, n. States are [rows, N].
 */
/** The number of floats per unit that are saved for the backward pass: r, z, n and s_n. */
export const GATES = 4

type Floats = Float32Array | Float64Array

/** A scratch buffer of 2 N floats per row, and a function that applies tanh in place to its first `count` values. */
export interface Tanh {
  readonly values: Floats
  of(count: number): void
}

/**
 * Computes the new states into `after` [rows, N], which may be `before`, and saves `gates` [rows, 4 N]. `x` and `gates` are indexed from
 * row `first`, and `s` from row 0. Sigmoids are computed as (1 + tanh(v / 2)) / 2, so that one vectorised tanh serves the whole step.
 */
export function gruStep(
  units: number,
  first: number,
  x: Floats,
  s: Floats,
  before: Floats,
  after: Floats,
  gates: Floats,
  tanh: Tanh,
): void {
  const rows = before.length / units
  const { values } = tanh
  for (let row = 0; row < rows; row++) {
    const fromX = (first + row) * 3 * units
    const fromS = row * 3 * units
    for (let i = 0; i < 2 * units; i++) values[row * 2 * units + i] = (x[fromX + i]! + s[fromS + i]!) / 2
  }
  tanh.of(rows * 2 * units)
  for (let row = 0; row < rows; row++) {
    const fromX = ((first + row) * 3 + 2) * units
    const fromS = (row * 3 + 2) * units
    const at = (first + row) * GATES * units
    for (let i = 0; i < units; i++) {
      const r = (1 + values[row * 2 * units + i]!) / 2
      const recalled = s[fromS + i]!
      gates[at + i] = r
      gates[at + units + i] = (1 + values[(row * 2 + 1) * units + i]!) / 2
      gates[at + 3 * units + i] = recalled
      // This position of the scratch buffer has already been read, so it can be reused.
      values[row * units + i] = x[fromX + i]! + r * recalled
    }
  }
  tanh.of(rows * units)
  for (let row = 0; row < rows; row++) {
    const at = (first + row) * GATES * units
    for (let i = 0; i < units; i++) {
      const z = gates[at + units + i]!
      const n = values[row * units + i]!
      gates[at + 2 * units + i] = n
      after[row * units + i] = (1 - z) * n + z * before[row * units + i]!
    }
  }
}

/**
 * The backward pass of one step. From `d` = dL/d(after) [rows, N], it writes dL/dx and dL/ds. These two and `gates` are indexed from row
 * `first`. `d` is replaced by the part of dL/d(before) that does not pass through s.
 */
export function gruGradient(units: number, first: number, gates: Floats, before: Floats, d: Floats, dx: Floats, ds: Floats): void {
  const rows = d.length / units
  for (let row = 0; row < rows; row++) {
    const fromGates = (first + row) * GATES * units
    const to = (first + row) * 3 * units
    for (let i = 0; i < units; i++) {
      const r = gates[fromGates + i]!
      const z = gates[fromGates + units + i]!
      const n = gates[fromGates + 2 * units + i]!
      const at = row * units + i
      const slope = d[at]!
      const dn = slope * (1 - z) * (1 - n * n)
      const dr = dn * gates[fromGates + 3 * units + i]! * r * (1 - r)
      const dz = slope * (before[at]! - n) * z * (1 - z)
      dx[to + i] = dr
      ds[to + i] = dr
      dx[to + units + i] = dz
      ds[to + units + i] = dz
      dx[to + 2 * units + i] = dn
      ds[to + 2 * units + i] = dn * r
      d[at] = slope * z
    }
  }
}

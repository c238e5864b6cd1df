/**
 * Kernels, and how they become shaders. A kernel is the body of a WGSL function that `groups` workgroups of THREADS threads run. A dispatch
 * costs more than most of our kernels take, so kernels that do not depend on each other share one shader, in which each has its own
 * workgroups. No kernel uses atomics, so results repeat on one device.
 *
 * A body sees `g` (its workgroup), `t` (its thread), `rows` (the batch size), `number(i)` (the program's numbers), and the program's buffers.
 * These are `H` (activations and their gradients), `P` (parameters), `G` (their gradient), `S` (scratch space) and others of its own.
 */
import { type Dispatch, NUMBERS } from '../commands.ts'

export const THREADS = 256

/** The workgroup memory, in vectors of four floats. It holds the two largest tiles of a product (product.ts). */
const TILE_VECTORS = 800

/** WebGPU allows 65,535 workgroups along one axis. */
const GRID_WIDTH = 32_768

/** An elementwise kernel has at most this many workgroups, which fill the largest GPUs. Each thread takes two elements, or more. */
const MOST_GROUPS = 2_048

/** The floats [from, to) of a buffer. For a matrix, its first row stands for all rows. */
export type Region = readonly [buffer: string, from: number, to: number]

/** WGSL statements, and what they touch that another kernel of the program may write or read. */
export interface Code {
  readonly body: string
  readonly reads?: readonly Region[]
  readonly writes?: readonly Region[]
}

export interface Kernel extends Code {
  readonly groups: number
}

/** A size that may grow with the batch: its WGSL expression, and its largest value. */
export interface Count {
  readonly text: string
  readonly most: number
}

export function fixed(count: number): Count {
  return { text: `${count}u`, most: count }
}

export function times({ text, most }: Count, factor: number): Count {
  return { text: `(${text} * ${factor})`, most: most * factor }
}

/** `body`, touching everything that `pieces` do. */
export function joined(body: string, ...pieces: readonly Omit<Code, 'body'>[]): Code {
  return { body, reads: pieces.flatMap(({ reads = [] }) => reads), writes: pieces.flatMap(({ writes = [] }) => writes) }
}

/** Runs `code` for each `i` below `count`. */
export function elementwise(count: Count, code: Code): Kernel {
  const groups = Math.min(MOST_GROUPS, Math.ceil(count.most / THREADS / 2))
  return { ...code, groups, body: `for (var i = g * ${THREADS} + t; i < ${count.text}; i += ${groups * THREADS}) { ${code.body} }` }
}

/** How the threads of a `grouped` kernel divide the elements of a group among them. */
export interface Lanes {
  /** Declares `name` as the sum of `term`, a vec2f, over all `i` of the group. */
  sum(name: string, term: string): string
  /** Runs `statements` for each `i` of the group. */
  each(statements: string): string
}

/**
 * A kernel over `count` groups of `length` elements, whose `code` sees the index `group`. Neighbouring threads should read neighbouring
 * floats, so they take the same group, or neighbouring groups if those are a matrix's columns.
 */
export function grouped(count: Count, length: Count, areColumns: boolean, code: (lanes: Lanes) => Code): Kernel {
  let lanes = 1
  while (lanes < (areColumns ? 32 : THREADS) && 4 * lanes < length.most) lanes *= 2
  const together = THREADS / lanes
  const [place, lane, distance] = areColumns ? [`t % ${together}`, `t / ${together}`, together] : [`t / ${lanes}`, `t % ${lanes}`, 1]
  const each = (statements: string): string =>
    `if (group < ${count.text}) { for (var i = lane; i < bound(${length.text}); i += ${lanes}) { ${statements} } }`
  const sum = (name: string, term: string): string =>
    `var ${name} = vec2f(); ${each(`${name} += ${term};`)} ${name} = total(${name}, t, lane, ${lanes}, ${distance});`
  const made = code({ sum, each })
  const head = `if (g * ${together} >= ${count.text}) { return; } let group = g * ${together} + ${place}; let lane = ${lane};`
  return { ...made, groups: Math.ceil(count.most / together), body: `${head} ${made.body}` }
}

const PRELUDE = `
@group(0) @binding(0) var<uniform> numbers: array<vec4f, ${NUMBERS / 4}>;
var<workgroup> tile: array<vec4f, ${TILE_VECTORS}>;
fn number(i: u32) -> f32 { return numbers[i / 4][i % 4]; }
fn finite(x: f32) -> bool { return (bitcast<u32>(x) & 0x7f800000) != 0x7f800000; }
fn sigmoid(x: f32) -> f32 { return 1 / (1 + exp(select(-x, 80, x < -80))); }
fn total(own: vec2f, t: u32, lane: u32, lanes: u32, distance: u32) -> vec2f {
  tile[t] = vec4f(own, 0, 0);
  workgroupBarrier();
  for (var half = bound(lanes / 2); half > 0; half /= 2) {
    if (lane < half) { tile[t] += tile[t + half * distance]; }
    workgroupBarrier();
  }
  let sum = tile[t - lane * distance].xy;
  workgroupBarrier();
  return sum;
}`

/**
 * The shaders that run `kernels` with the same result as one after the other. The buffer `F` holds words, and all others floats.
 *
 * Kernels pass the bounds of short loops through `bound`. A GPU needs those loops unrolled, but a software adapter then takes seconds to
 * compile each kernel. So for it, `bound` adds the program's last number, which is always 0 but which its compiler cannot know.
 */
export function dispatchesOf(kernels: readonly Kernel[], buffers: readonly string[], isSoftware: boolean): Dispatch[] {
  const bound = `fn bound(n: u32) -> u32 { return n${isSoftware ? ` + u32(number(${NUMBERS - 1}))` : ''}; }`
  const bindings = buffers.map(
    (name, i) => `@group(0) @binding(${i + 1}) var<storage, read_write> ${name}: array<${name === 'F' ? 'u32' : 'f32'}>;`,
  )
  return wavesOf(kernels).map((wave) => {
    let groups = 0
    const calls = wave.map((kernel, i) => {
      groups += kernel.groups
      return `if (g < ${groups}) { kernel${i}(g - ${groups - kernel.groups}, t, u32(numbers[0].x)); }`
    })
    const functions = wave.map(({ body }, i) => `fn kernel${i}(g: u32, t: u32, rows: u32) { ${body} }`)
    const main = `@compute @workgroup_size(${THREADS}) fn main(@builtin(workgroup_id) id: vec3u, @builtin(local_invocation_index) t: u32) {
      let g = id.y * ${GRID_WIDTH} + id.x; ${calls.join(' else ')} }`
    const grid = [Math.min(groups, GRID_WIDTH), Math.ceil(groups / GRID_WIDTH)] as const
    return { code: [PRELUDE, bound, ...bindings, ...functions, main].join('\n'), grid }
  })
}

/** Puts each kernel into the first wave after those of all the earlier kernels that it must follow. */
function wavesOf(kernels: readonly Kernel[]): Kernel[][] {
  const waves: Kernel[][] = []
  for (const kernel of kernels) {
    const next = waves.findLastIndex((wave) => wave.some((earlier) => mustFollow(kernel, earlier))) + 1
    waves[next] = [...(waves[next] ?? []), kernel]
  }
  return waves
}

function mustFollow({ reads = [], writes = [] }: Code, earlier: Code): boolean {
  return overlap([...reads, ...writes], earlier.writes) || overlap(writes, earlier.reads)
}

function overlap(some: readonly Region[], others: readonly Region[] = []): boolean {
  return some.some(([buffer, from, to]) => others.some((other) => other[0] === buffer && other[1] < to && from < other[2]))
}

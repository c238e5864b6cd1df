/**
 * The one matrix product that serves every layer: C [M, N] = A [M, K] B [K, N]. What differs between layers is only how it reads its
 * operands and stores its result. A workgroup computes one tile of C. It stages DEPTH columns of A and rows of B in workgroup memory, and
 * loads the next ones while it multiplies.
 */
import { type Code, type Count, elementwise, joined, type Kernel, THREADS } from './kernel.ts'

const DEPTH = 16

/** A product with fewer tiles than this would leave a large GPU partly idle. It then splits K, and adds up the parts in a fixed order. */
const FILLING_GROUPS = 512
/** The shortest part of K that pays for the second kernel, and the most parts. */
const SPLIT = { leastDepth: 384, most: 256 }

/** Statements that set `v` to an element, whose indices are `m` and `k` in A, and `k` and `n` in B. */
export interface Operand extends Code {
  /** Whether the elements of neighbouring `k` are neighbours in memory. */
  readonly isAlongK: boolean
}

export interface Product {
  readonly size: readonly [M: Count, K: Count, N: number]
  readonly a: Operand
  readonly b: Operand
  /** Statements that store `v`, the element of C at `m` and `n`. */
  readonly store: Code
  /** Set if C has one more row, at `m` = M, with the sums of B's columns. That is the gradient of a bias. */
  readonly sumsColumns?: boolean
}

const range = (count: number): number[] => [...Array(count).keys()]

/** `scratch` returns the address of that many floats of `S`. */
export function product({ size: [M, K, N], a, b, store, sumsColumns }: Product, scratch: (floats: number) => number): Kernel[] {
  const width = N <= 32 ? 32 : 64
  const across = Math.ceil(N / width)
  const height = width === 32 || (M.most / 128) * across >= FILLING_GROUPS / 2 ? 128 : 64
  const tiles = Math.ceil(M.most / height) * across
  const splits = Math.max(1, Math.floor(Math.min(FILLING_GROUPS / tiles, K.most / SPLIT.leastDepth, SPLIT.most)))
  const extra = sumsColumns ? 1 : 0
  const partSize = (M.most + extra) * N
  const parts = splits === 1 ? 0 : scratch(splits * partSize)
  const ofParts = ['S', parts, parts + splits * partSize] as const
  const finish = splits === 1 ? store : { body: `S[${parts} + part * ${partSize} + m * ${N} + n] = v;`, writes: [ofParts] }

  // A thread computes four columns of one or two groups of four rows, which lie `stride` rows apart.
  const columns = width / 4
  const stride = (4 * THREADS) / columns
  const quads = range(height / stride)
  const sums = quads.flatMap((quad) => range(4).map((i) => `sum${4 * quad + i}`))
  const [ofA, ofB] = [staged(a, 'm', M.text, height, 0), staged(b, 'n', String(N), width, DEPTH * (height / 4 + 1))]
  const multiply = quads.map((quad) => {
    const terms = range(4).map((i) => `sum${4 * quad + i} += x[${i}] * y;`)
    return `{ let x = ${ofA.at('k', `t / ${columns} + ${(quad * stride) / 4}`)}; ${terms.join(' ')} }`
  })
  const eachK = (statements: string): string => `for (var k = 0u; k < bound(${DEPTH}); k++) { ${statements} }`
  const body = `
    let part = g / ${tiles}; let m0 = g % ${tiles} / ${across} * ${height}; let n0 = g % ${across} * ${width};
    if (m0 >= ${M.text}) { return; }
    let span = (${K.text} + ${splits * DEPTH - 1}) / ${splits * DEPTH} * ${DEPTH};
    let begin = part * span; let end = min(${K.text}, begin + span);
    ${[...sums, 'ofColumns'].map((name) => `var ${name} = vec4f();`).join(' ')}
    for (var k0 = begin; k0 < end + ${DEPTH}; k0 += ${DEPTH}) {
      ${ofA.load} ${ofB.load}
      if (k0 > begin) {
        ${eachK(`let y = ${ofB.at('k', `t % ${columns}`)}; ${multiply.join(' ')}`)}
        ${sumsColumns ? `if (m0 == 0 && t < ${columns}) { ${eachK(`ofColumns += ${ofB.at('k', 't')};`)} }` : ''}
      }
      workgroupBarrier();
      ${ofA.stage} ${ofB.stage}
      workgroupBarrier();
    }
    var sums = array(${sums.join(', ')}, ofColumns);
    for (var i = 0u; i < bound(${sums.length + extra}); i++) {
      let isSum = i == ${sums.length};
      let m = select(m0 + t / ${columns} * 4 + i / 4 * ${stride} + i % 4, ${M.text}, isSum);
      if (select((m < ${M.text}), (m0 == 0 && t < ${columns}), isSum)) {
        let four = sums[i];
        for (var j = 0u; j < bound(4); j++) { let n = n0 + t % ${columns} * 4 + j; if (n < ${N}) { var v = four[j]; ${finish.body} } }
      }
    }`
  const main = { ...joined(body, a, b, finish), groups: tiles * splits }
  if (splits === 1) return [main]
  const added = `var v = 0.0; for (var part = 0u; part < bound(${splits}); part++) { v += S[${parts} + part * ${partSize} + i]; }
    let m = i / ${N}; let n = i % ${N}; ${store.body}`
  return [main, elementwise({ text: `(${M.text} + ${extra}) * ${N}`, most: partSize }, joined(added, store, { reads: [ofParts] }))]
}

/**
 * The statements that bring an operand's tile, of `size` values along `axis` for each k, from `offset` on into workgroup memory. A thread
 * writes whole vectors, because WGSL lets the write of one component race with those of the others. Each k has one vector of padding, which
 * spreads a column over the memory's banks.
 */
function staged({ body, isAlongK }: Operand, axis: 'm' | 'n', limit: string, size: number, offset: number) {
  const quads = size / 4
  const at = (k: string, quad: string): string => `tile[${offset} + ${k} * ${quads + 1} + ${quad}]`
  const turns = range(Math.ceil((quads * DEPTH) / THREADS)).map((turn) => {
    const e = `(t + ${turn * THREADS})`
    const [k, quad] = isAlongK ? [`(t % ${DEPTH})`, `${e} / ${DEPTH}`] : [`(${e} / ${quads})`, `t % ${quads}`]
    const [name, isMine] = [`next${axis}${turn}`, `${e} < ${quads * DEPTH}`]
    const elements = `for (var j = 0u; j < bound(4); j++) {
      let ${axis} = ${axis}0 + ${quad} * 4 + j; if (${axis} < ${limit}) { var v = 0.0; ${body} ${name}[j] = v; } }`
    return {
      load: `var ${name} = vec4f(); { let k = k0 + ${k}; if (k < end && ${isMine}) { ${elements} } }`,
      stage: `if (${isMine}) { ${at(k, quad)} = ${name}; }`,
    }
  })
  return { at, load: turns.map(({ load }) => load).join('\n'), stage: turns.map(({ stage }) => stage).join(' ') }
}

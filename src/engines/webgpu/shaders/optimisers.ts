/**
 * One optimiser step over an arena, with clipping by the global norm. It reads the coefficients that ../../wasm/optimisers.ts writes for
 * the CPU's kernels. Besides `P` and `G`, the buffers are the moments `M` and `V`, and `R` with a factor for each parameter's rate.
 */
import type { OptimiserSpec } from '../../engine.ts'
import type { Step } from '../../plan/steps.ts'
import { elementwise, fixed, type Kernel, type Region, THREADS } from './kernel.ts'
import { unitLengths } from './norms.ts'

/** Where the program's numbers lie: the norm to clip to (negative for none), and the coefficients of a delayed actor and of the rest. */
export const NUMBER_AT = { maxNorm: 1, actor: 4, rest: 18 } as const

/** The floats of `S`. The first is the gradient's squared norm, and the others are the workgroups' parts of it. */
export const SCRATCH_FLOATS = 1 + THREADS

/** A workgroup squares at least this many floats of the gradient. */
const LEAST_GROUP_FLOATS = 2_048

export interface StepShape {
  readonly kind: OptimiserSpec['kind']
  /** The step changes the floats [from, size). Those before `actorSize` have the actor's coefficients. */
  readonly from: number
  readonly actorSize: number
  readonly size: number
  readonly hasRates: boolean
  readonly afterStep: readonly Step[]
}

/** Each sets `next` from the parameter `p`, its clipped gradient `d`, and the coefficients `k`. */
const ADAM = `let m = k[1] * M[i] + k[2] * d; let v = k[3] * V[i] + k[4] * d * d; M[i] = m; V[i] = v;
  let next = k[8] * p + k[5] * m / (sqrt(v) * k[6] + k[7]);`
const RULES: Readonly<Record<OptimiserSpec['kind'], string>> = {
  sgd: 'let m = k[1] * M[i] + d; M[i] = m; let next = p + k[2] * m;',
  rmsprop: 'let s = k[1] * M[i] + k[2] * d * d; M[i] = s; let next = p + k[3] * d / (sqrt(s + k[4]) + k[5]);',
  adam: ADAM,
  adamw: ADAM,
}

export function optimiserKernels({ kind, from, actorSize, size, hasRates, afterStep }: StepShape): Kernel[] {
  const parts: Region = ['S', 1, SCRATCH_FLOATS]
  const groups = Math.min(THREADS, Math.ceil(size / LEAST_GROUP_FLOATS))
  const squares: Kernel = {
    body: `var own = 0.0; for (var i = ${from} + g * ${THREADS} + t; i < ${size}; i += ${groups * THREADS}) { own += G[i] * G[i]; }
      let sum = total(vec2f(own, 0), t, t, ${THREADS}, 1).x; if (t == 0) { S[1 + g] = sum; }`,
    ...{ groups, writes: [parts] },
  }
  const coefficients = (at: number): string => `array(${Array.from({ length: 9 }, (_, i) => `number(${at + i})`).join(', ')})`
  const change = elementwise(fixed(size), {
    body: `if (i < ${from}) { continue; }
      var k = ${coefficients(NUMBER_AT.rest)}; if (i < ${actorSize}) { k = ${coefficients(NUMBER_AT.actor)}; }
      let p = P[i]; let d = scale * G[i]; ${RULES[kind]} P[i] = ${hasRates ? 'select(p + R[i] * (next - p), next, R[i] == 1)' : 'next'};`,
    ...{ reads: [parts], writes: [['P', 0, size]] },
  })
  // Every workgroup adds up the parts itself, which is cheaper than another dispatch.
  const head = `let squares = total(vec2f(S[1 + t], 0), t, t, ${THREADS}, 1).x; if (g == 0 && t == 0) { S[0] = squares; }
    if (!finite(squares)) { return; }
    let limit = number(${NUMBER_AT.maxNorm}); let scale = select(1, limit * inverseSqrt(squares), limit >= 0 && squares > limit * limit);`
  return [squares, { ...change, body: `${head} ${change.body}` }, ...afterStep.map((step) => unitLengths(step, 'finite(S[0])'))]
}

/** The Polyak update of the target network `M`, by the share in the program's second number. */
export function followKernel(size: number): Kernel {
  return elementwise(fixed(size), { body: 'M[i] += number(1) * (P[i] - M[i]);' })
}

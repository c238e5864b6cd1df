/**
 * The operations that averaging performs on whole models ("passes"). Each has a name, so that `Compute.pass` can run it in a helper thread
 * if the model is large. Arguments and results can be structured-cloned, and large result arrays are in shared memory.
 *
 * A frame is a message with a peer's parameters, which a codec compresses into the frame's payload. `[n]` marks a vector with one value per
 * parameter.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import { arrayMaths } from '../engines/wasm/kernels/arrays.ts'
import type { Moments } from '../ports/replica.ts'
import type { Pass } from '../ports/workers.ts'
import { allocateFloats, copyFloats } from '../util/memory.ts'
import { sha256 } from '../util/sha256.ts'
import { encodeFrameWith, type Frame } from '../wire/frame.ts'
import { type Codec, type CodecModel, codecNamed, payloadBytes } from './codecs.ts'
import { squaredDistance } from './distance.ts'
import { averagedMoments, type MixedMoments } from './moments.ts'
import { type OuterSettings, outerStep } from './outer.ts'

/**
 * A cloneable description of a codec, from which a helper thread can build it. If the codec sends only some coordinates, `draw` selects
 * them.
 */
export interface CodecUse {
  readonly name: string
  readonly model: CodecModel
  readonly draw: number
}

/**
 * Encodes `values` [n], and the optimiser moments if the codec sends them, as a frame in `into`. Returns `mine` [n], the values as a
 * receiver will decode them, and their norm. With a lossless codec, `mine` is the array `values` itself.
 */
export const framePass: Pass<
  {
    readonly header: Omit<Frame, 'payload' | 'payloadBytes' | 'digest' | 'count' | 'codec'>
    readonly codec: CodecUse
    readonly values: Float32Array
    readonly moments?: Moments | undefined
    /** Must have exactly the frame's length. */
    readonly into: Uint8Array
  },
  { readonly mine: Float32Array; readonly norm: number }
> = {
  name: 'frame',
  run({ header, codec: use, values, moments, into: frame }) {
    const codec = codecOf(use)
    const end = codec.bytesFor(values.length)
    let payload: Uint8Array = new Uint8Array(0)
    const write = (into: Uint8Array) => {
      payload = into.subarray(0, end)
      codec.encode(values, payload, use.draw)
      if (moments !== undefined) codec.moments?.encode(moments, into.subarray(end), use.draw)
    }
    const head = { ...header, codec: codec.id, count: values.length }
    encodeFrameWith(head, payloadBytes(codec, values.length), write, () => frame)
    if (isExact(codec, values.length)) return { mine: values, norm: normOf(values) }
    const mine = allocateFloats(values.length)
    codec.decode(payload, mine, use.draw)
    return { mine, norm: normOf(mine) }
  },
}

/**
 * Runs `inspectPayload`, which decodes the parameters into `into` [n]. If `mine` [n] is given, `into` receives (theirs - mine) / 2 instead,
 * and `distance` is the norm of theirs - mine.
 */
export const payloadPass: Pass<
  {
    readonly payload: Uint8Array
    readonly digest: Uint8Array
    readonly codec: CodecUse
    readonly mine: Float32Array | null
    readonly into: Float32Array
  },
  InspectedPayload & { readonly distance: number }
> = {
  name: 'payload',
  run({ payload, digest, codec, mine, into }) {
    const inspected = inspectPayload(payload, digest, codecOf(codec), codec.draw, into)
    const { parameters } = inspected
    if (parameters === null || mine === null) return { ...inspected, distance: 0 }
    return { ...inspected, distance: Math.sqrt(arrayMaths().difference(parameters, mine, 0.5)) }
  },
}

/** The decoded contents of a payload. */
export interface InspectedPayload {
  /** The parameters [count], or null if the payload does not match its digest. */
  readonly parameters: Float32Array | null
  /** The norm of the parameters. It is finite if and only if all parameters are. */
  readonly norm: number
  /** The optimiser moments, or null if none were sent or they are invalid. */
  readonly moments: Moments | null
}

/**
 * Checks a payload against its SHA-256 digest and decodes it into `parameters`. The payload must have the length that the codec expects.
 */
export function inspectPayload(
  payload: Uint8Array,
  digest: Uint8Array,
  codec: Codec,
  draw: number,
  parameters: Float32Array,
): InspectedPayload {
  if (!equalBytes(sha256(payload), digest)) return { parameters: null, norm: 0, moments: null }
  const count = parameters.length
  const end = codec.bytesFor(count)
  codec.decode(payload.subarray(0, end), parameters, draw)
  const moments = codec.moments?.decode(payload.subarray(end), count, draw) ?? null
  return { parameters, norm: normOf(parameters), moments }
}

/** Runs `averagedMoments`, which returns how averaging with `others` changes this peer's optimiser moments. */
export const momentsPass: Pass<
  {
    readonly codec: { readonly name: string; readonly model: CodecModel }
    readonly own: Float32Array
    readonly others: readonly MixedMoments[]
    /** Each difference is clipped to this multiple of the norm of this peer's own moment. */
    readonly reach: number
  },
  Float32Array
> = {
  name: 'moments',
  run: ({ codec, own, others, reach }) => averagedMoments(codecNamed(codec.name, codec.model).moments!, own, others, reach),
}

/**
 * Computes weight (theirs - mine), both [n], and the norm of theirs - mine. The difference is exactly the negative of the one that the
 * partner computes.
 */
export const differencePass: Pass<
  { readonly theirs: Float32Array; readonly mine: Float32Array; readonly weight: number },
  { readonly difference: Float32Array; readonly norm: number }
> = {
  name: 'difference',
  run({ theirs, mine, weight }) {
    const difference = copyFloats(theirs)
    return { norm: Math.sqrt(arrayMaths().difference(difference, mine, weight)), difference }
  },
}

/** Multiplies `values` [n] by `weight`, in place. */
export const scalePass: Pass<{ readonly values: Float32Array; readonly weight: number }, Float32Array> = {
  name: 'scale',
  run({ values, weight }) {
    arrayMaths().scale(values, weight)
    return values
  },
}

/** ||to - from||, both [n]. */
export const distancePass: Pass<{ readonly from: Float32Array; readonly to: Float32Array }, number> = {
  name: 'distance',
  run: ({ from, to }) => Math.sqrt(squaredDistance(to, from)),
}

/** into = to + delta, all [n]. */
export const addPass: Pass<{ readonly to: Float32Array; readonly delta: Float32Array; readonly into: Float32Array }, void> = {
  name: 'add',
  run({ to, delta, into }) {
    into.set(to)
    arrayMaths().axpy(into, 1, delta)
  },
}

/** Runs `outerStep` (momentum across averaging steps) on copies, and returns the corrected delta and the next velocity. */
export const outerPass: Pass<
  {
    readonly settings: OuterSettings
    /** The parameters after the previous averaging step. `replica` has the current ones. */
    readonly before: Float32Array
    readonly replica: Float32Array
    readonly velocity: Float32Array
    readonly delta: Float32Array
  },
  { readonly delta: Float32Array; readonly velocity: Float32Array }
> = {
  name: 'outer',
  run({ settings, before, replica, velocity, delta }) {
    const next = { delta: copyFloats(delta), velocity: copyFloats(velocity) }
    outerStep(settings, before, replica, next.velocity, next.delta)
    return next
  },
}

const PASSES = [framePass, payloadPass, momentsPass, differencePass, scalePass, distancePass, addPass, outerPass] as const

/** Runs the pass with this name. The helper thread calls this function. */
export function runPass(name: string, input: unknown): unknown {
  const pass = PASSES.find((candidate) => candidate.name === name) as Pass<unknown, unknown>
  return pass.run(input)
}

function normOf(values: Float32Array): number {
  return Math.sqrt(arrayMaths().sumOfSquares(values))
}

function codecOf(use: CodecUse): Codec {
  return codecNamed(use.name, use.model)
}

function isExact(codec: Codec, count: number): boolean {
  return codec.shareOf(count) === 1 && codec.errorBound(1) === 0
}

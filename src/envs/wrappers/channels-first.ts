/**
 * Compatibility with runs that version 0.1.0 created on channels-first images. Their networks read [channels, height, width], but
 * environments now give every image channels-last, so the image is transposed back for such a network.
 */
import { sizeOf } from '../spaces.ts'
import type { BoxSpace, VectorEnvironment } from '../types.ts'
import { changingObservations, overlay, type Training } from './layer.ts'
import { type WrappedVector, type WrapperUse, wrapVector } from './wrap.ts'

/** Like `wrapVector`, but first transposes the image if the network, whose input has the shape `input`, expects it channels-first. */
export function wrapFor(
  input: readonly number[],
  environment: VectorEnvironment,
  uses: readonly WrapperUse[],
  shared?: WrappedVector['moments'],
  training?: Training,
): WrappedVector {
  return wrapVector(
    readsChannelsFirst(input, environment.observationSpace) ? channelsFirst(environment) : environment,
    uses,
    shared,
    training,
  )
}

/**
 * Whether the network's `input` is this image channels-first. Frames are stacked along the last axis, so the network's last axis may be a
 * multiple of the image's width.
 */
function readsChannelsFirst(input: readonly number[], { shape, parts }: BoxSpace): boolean {
  if (parts?.length !== 1 || parts[0]!.kind !== 'picture' || input.length !== 3) return false
  const [height = 0, width = 1, channels = 0] = shape
  const isLast = input[0] === height && input[1] === width
  return !isLast && input[0] === channels && input[1] === height && input[2]! % width === 0
}

function channelsFirst(inner: VectorEnvironment): VectorEnvironment {
  const { observationSpace } = inner
  const [height = 1, width = 1, channels = 1] = observationSpace.shape
  const size = sizeOf(observationSpace)
  const turn = (values: Float32Array, row: number): void => {
    const target = values.subarray(row * size, (row + 1) * size)
    const source = target.slice()
    for (let c = 0; c < channels; c++) for (let i = 0; i < height * width; i++) target[c * height * width + i] = source[i * channels + c]!
  }
  const turned = (bounds: Float32Array): Float32Array => {
    const copy = bounds.slice()
    turn(copy, 0)
    return copy
  }
  const { low, high } = observationSpace
  return overlay(inner, {
    observationSpace: { kind: 'box', shape: [channels, height, width], low: turned(low), high: turned(high) },
    ...changingObservations(inner, turn),
  })
}

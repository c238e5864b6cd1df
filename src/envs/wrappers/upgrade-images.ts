/**
 * Plays and resumes the runs that release 0.1.0 created on channels-first images. Their networks read [channels, height, width], but
 * environments now give every image channels-last, so the image is transposed back for such a network.
 */
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { rearranged } from './grid.ts'
import type { Training } from './layer.ts'
import { interleaved } from './planes.ts'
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
  const { shape, low, high } = inner.observationSpace
  const [height = 1, width = 1, channels = 1] = shape
  // `interleaved` moves the channels from the first axis to the last. Treating each pixel as a channel makes it transpose the other way.
  const planes = { from: 0, size: low.length, channels: height * width }
  const space: BoxSpace = { kind: 'box', shape: [channels, height, width], low: interleaved(planes, low), high: interleaved(planes, high) }
  return rearranged(inner, { space, planes }).environment
}

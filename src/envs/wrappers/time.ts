/** The wrappers timeLimit and frameStack, which keep state across steps. */
import { assignedName, assignment } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { OBSERVATION_NUMBERS_MAX } from '../contract/limits.ts'
import { type Options, readOptions, requireCount, wrongOption } from '../contract/options/options.ts'
import { sizeOf } from '../contract/spaces.ts'
import { isActorCamera, partNames, spansOf } from '../contract/spans.ts'
import { wasIdle } from '../contract/team-rows.ts'
import type { BoxSpace, ObservationPart, VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { forEnded, type Layer, overlay } from './layer.ts'
import { pushFrame, type StackedRun, stackedWidth } from './stacking.ts'

/**
 * Truncates episodes after `steps` steps (a required option). The environment must be able to restart single rows, as all from the registry
 * can, except a user's own vector environment without `restart`.
 */
export function limitSteps(inner: VectorEnvironment, options: Options): Layer {
  const { steps } = readOptions('timeLimit', options, { steps: 0 })
  requireCount('timeLimit', 'steps', steps)
  const { restart } = inner
  if (restart === undefined)
    throw new GrapevineError(
      'wrapper',
      'local',
      'The wrapper timeLimit needs an environment that can restart single rows, and this one cannot.',
    )
  const { count, actionMasks: masks, team, movers } = inner
  const width = sizeOf(inner.observationSpace)
  const maskSize = (masks?.observations.length ?? 0) / count
  const elapsed = new Int32Array(count)
  const flags = new Uint8Array(count)
  const environment = overlay(
    inner,
    {
      reset(seed, observations) {
        elapsed.fill(0)
        inner.reset(seed, observations)
      },
      step(actions, out) {
        inner.step(actions, out)
        let late = false
        for (let row = 0; row < count; row++) {
          flags[row] = 0
          if (wasIdle(team, row)) continue
          const ended = (out.terminated[row]! | out.truncated[row]!) !== 0
          const begunAgain = team === undefined ? ended : team.over[row] === 1
          const over = ++elapsed[row]! >= steps
          if (begunAgain || over) elapsed[row] = 0
          if (!over) continue
          if (team?.absent[row] !== 1) out.truncated[row] = 1
          // An episode that ended by itself already has its final observation, and the next episode has begun.
          if (begunAgain) continue
          late = true
          flags[row] = 1
          if (team !== undefined) team.over[row] = 1
          if (ended) continue
          out.finalObservations.set(out.observations.subarray(row * width, (row + 1) * width), row * width)
          masks?.finalObservations.set(masks.observations.subarray(row * maskSize, (row + 1) * maskSize), row * maskSize)
          if (movers !== undefined) movers.finalObservations[row] = movers.observations[row]!
        }
        if (late) restart.call(inner, flags, out.observations)
      },
      restarted(restartedRows) {
        for (let row = 0; row < count; row++) if (restartedRows[row] === 1) elapsed[row] = 0
      },
    },
    [elapsed],
  )
  return { environment }
}

/**
 * Stacks the last observations along the last axis of each part, oldest first. As in Gymnasium, an episode begins with its first
 * observation repeated. `framesOfParts` describes the options.
 */
export function stackFrames(inner: VectorEnvironment, options: Options): Layer {
  const { count, observationSpace } = inner
  const width = sizeOf(observationSpace)
  const runs = stackedRuns(observationSpace, options)
  const table = observationSpace.parts?.find(({ table, isSequence }, i) => (table || isSequence) && runs[i]!.frames > 1)
  if (table !== undefined) {
    const message = `Frames of the table "${table.name}" cannot be stacked, because its rows need not stay in their places; leave ${assignedName('frameStack')} out or name other parts in it, or add a recurrent layer (${assignment('memory', 64)}).`
    throw new GrapevineError('unsupported_space', 'local', message)
  }
  const wide = stackedWidth(runs)
  if (wide > OBSERVATION_NUMBERS_MAX) {
    const message = `A stack of ${Math.max(...runs.map(({ frames }) => frames))} observations of ${width} numbers has ${wide}, over the limit of ${OBSERVATION_NUMBERS_MAX}; make the observation smaller, or stack fewer (${assignment('frameStack', 1)}).`
    throw new GrapevineError('unsupported_space', 'local', message, { size: wide, limit: OBSERVATION_NUMBERS_MAX })
  }
  const plain = new Float32Array(count * width)
  const plainFinal = new Float32Array(count * width)
  /** [n, wide] The stacked observation of each row. */
  const stack = new Float32Array(count * wide)
  /**
   * The buffers that the caller passed to the last step. `plainOut` is a copy of these buffers with the unstacked observation arrays, and
   * is rebuilt when the caller passes other buffers.
   */
  let caller: VectorBuffers | null = null
  let plainOut: VectorBuffers

  const fill = (row: number): void => pushFrame(runs, plain, row * width, stack, row * wide, true)
  const push = (row: number, source: Float32Array): void => pushFrame(runs, source, row * width, stack, row * wide, false)
  const copyRow = (row: number, to: Float32Array): void => to.set(stack.subarray(row * wide, (row + 1) * wide), row * wide)
  const environment = overlay(
    inner,
    {
      observationSpace: stackedSpace(observationSpace, runs),
      reset(seed, observations) {
        inner.reset(seed, plain)
        for (let row = 0; row < count; row++) fill(row)
        observations.set(stack)
      },
      step(actions, out) {
        if (out !== caller) {
          caller = out
          plainOut = { ...out, observations: plain, finalObservations: plainFinal }
        }
        inner.step(actions, plainOut)
        for (let row = 0; row < count; row++) if ((out.terminated[row]! | out.truncated[row]!) === 0) push(row, plain)
        forEnded(out, (row) => {
          push(row, plainFinal)
          copyRow(row, out.finalObservations)
          fill(row)
        })
        out.observations.set(stack)
      },
      restart(flags, observations) {
        inner.restart?.(flags, plain)
        for (let row = 0; row < count; row++) {
          if (flags[row] !== 1) continue
          fill(row)
          copyRow(row, observations)
        }
      },
    },
    [stack],
  )
  return { environment }
}

/**
 * The number of frames that frameStack keeps of each part. The option `parts` gives that number by name, and the other parts get one frame.
 * Without `parts`, all images get `frames` frames (default 4), or all parts if there is no image; a grid is no image. The part that the
 * wrapper lastAction has added gets `actions` frames (default 1). Throws `option`.
 */
export function framesOfParts(space: BoxSpace, { parts: named, ...options }: Options): number[] {
  const { frames, actions } = readOptions('frameStack', options, { frames: 4, actions: 1 })
  const [names, counts] = [partNames(space), new Map(Object.entries<number>(Object(named)))]
  for (const [name, count] of [['frames', frames] as const, ['actions', actions] as const, ...counts])
    requireCount('frameStack', name, count)
  const unknown = [...counts.keys()].find((name) => !names.includes(name))
  if (unknown !== undefined) throw wrongOption('frameStack', 'parts', `names "${unknown}", but the parts are ${names.join(', ')}`)
  return names.map((name, i) => {
    const part = space.parts?.[i]
    if (part?.isAction || part?.isCriticOnly) return part.isAction ? actions : 1
    return named !== undefined ? (counts.get(name) ?? 1) : isActorCamera(part) || !space.parts?.some(isActorCamera) ? frames : 1
  })
}

/** Describes how the `options` of frameStack stack each part of the observation, in order. */
export function stackedRuns(space: BoxSpace, options: Options): readonly StackedRun[] {
  const frames = framesOfParts(space, options)
  return spansOf(space).map(({ size, shape }, i) => {
    const depth = shape.at(-1) ?? 1
    return { cells: size / depth, depth, frames: frames[i]! }
  })
}

/** Lays out per-value constants like a stacked observation: each run of `depth` values is repeated `frames` times. */
export function stackedConstants(values: ArrayLike<number>, runs: readonly StackedRun[]): number[] {
  const all: number[] = []
  let from = 0
  for (const { cells, depth, frames } of runs) {
    for (let cell = 0; cell < cells; cell++, from += depth) {
      for (let frame = 0; frame < frames; frame++) for (let i = 0; i < depth; i++) all.push(values[from + i]!)
    }
  }
  return all
}

function stackedSpace({ shape, low, high, parts }: BoxSpace, runs: readonly StackedRun[]): BoxSpace {
  const deeper = (of: readonly number[], { depth, frames }: StackedRun) => [...of.slice(0, -1), depth * frames]
  const spread = (bound: Float32Array) => new Float32Array(stackedConstants(bound, runs))
  const bounds = { low: spread(low), high: spread(high) }
  const deepened = (part: ObservationPart, of: readonly number[], run: StackedRun): ObservationPart =>
    run.frames === 1 ? { ...part, shape: of } : { ...part, shape: deeper(of, run), frames: run.frames }
  if (runs.length === 1)
    return { kind: 'box', shape: deeper(shape, runs[0]!), ...bounds, ...(parts && { parts: [deepened(parts[0]!, shape, runs[0]!)] }) }
  return { kind: 'box', shape: [bounds.low.length], ...bounds, parts: parts!.map((part, i) => deepened(part, part.shape, runs[i]!)) }
}

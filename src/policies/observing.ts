/** What happens to an observation before a trained policy's network sees it: as the wrappers did it in training, one observation at a time. */

import { requireLength } from '../learn/maths/shapes.ts'
import type { ObservationStage } from '../ports/policy.ts'

export interface Stage {
  readonly width: number
  apply(x: Float32Array): Float32Array
  reset(): void
}

type StageOf<K extends ObservationStage['kind']> = Extract<ObservationStage, { kind: K }>

/** In the order in which they are applied; `width`: floats of an observation. */
export function stagesOf(observe: readonly ObservationStage[], width: number): readonly Stage[] {
  let wide = width
  return observe.map((stage) => {
    const made =
      stage.kind === 'stack' ? new Stack(stage, wide) : stage.kind === 'scale' ? new Scaling(stage, wide) : new Normalisation(stage, wide)
    wide = made.width
    return made
  })
}

/** As the wrapper normaliseObservations. */
class Normalisation implements Stage {
  readonly width: number
  readonly #runs: readonly { readonly from: number; readonly size: number }[]
  readonly #mean: readonly number[]
  readonly #scale: readonly number[]
  readonly #clip: number
  readonly #out: Float32Array

  constructor({ mean, variance, clip, epsilon, runs }: StageOf<'normalise'>, width: number) {
    this.width = width
    this.#runs = runs ?? [{ from: 0, size: width }]
    const size = this.#runs.reduce((sum, run) => sum + run.size, 0)
    requireLength('mean', mean, size)
    requireLength('variance', variance, size)
    this.#mean = mean
    this.#scale = variance.map((value) => 1 / Math.sqrt(value + epsilon))
    this.#clip = clip
    this.#out = new Float32Array(width)
  }

  apply(x: Float32Array): Float32Array {
    this.#out.set(x)
    let k = 0
    for (const { from, size } of this.#runs) {
      for (let i = from; i < from + size; i++, k++) {
        this.#out[i] = Math.min(Math.max((x[i]! - this.#mean[k]!) * this.#scale[k]!, -this.#clip), this.#clip)
      }
    }
    return this.#out
  }

  reset(): void {}
}

/** As the wrapper scalePictures. */
class Scaling implements Stage {
  readonly width: number
  readonly #pictures: StageOf<'scale'>['pictures']
  readonly #out: Float32Array

  constructor({ pictures }: StageOf<'scale'>, width: number) {
    this.width = width
    this.#pictures = pictures
    this.#out = new Float32Array(width)
  }

  apply(x: Float32Array): Float32Array {
    this.#out.set(x)
    for (const { from, size, low, high } of this.#pictures) {
      const scale = 1 / (high - low)
      for (let i = from; i < from + size; i++) this.#out[i] = (x[i]! - low) * scale
    }
    return this.#out
  }

  reset(): void {}
}

/** As the wrapper frameStack: an episode begins with its first observation repeated. */
class Stack implements Stage {
  readonly width: number
  readonly #runs: readonly { readonly cells: number; readonly depth: number; readonly frames: number }[]
  readonly #stack: Float32Array
  #begun = false

  constructor(stage: StageOf<'stack'>, width: number) {
    this.#runs = 'runs' in stage ? stage.runs : [{ cells: width / stage.depth, depth: stage.depth, frames: stage.frames }]
    requireLength(
      'stacked observation',
      { length: width },
      this.#runs.reduce((sum, { cells, depth }) => sum + cells * depth, 0),
    )
    this.width = this.#runs.reduce((sum, { cells, depth, frames }) => sum + cells * depth * frames, 0)
    this.#stack = new Float32Array(this.width)
  }

  apply(x: Float32Array): Float32Array {
    let from = 0
    let at = 0
    for (const { cells, depth, frames } of this.#runs) {
      const stride = depth * frames
      for (let cell = 0; cell < cells; cell++, from += depth, at += stride) {
        const frame = x.subarray(from, from + depth)
        if (this.#begun) this.#stack.copyWithin(at, at + depth, at + stride)
        for (let to = this.#begun ? at + stride - depth : at; to < at + stride; to += depth) this.#stack.set(frame, to)
      }
    }
    this.#begun = true
    return this.#stack
  }

  reset(): void {
    this.#begun = false
  }
}

/**
 * Collects the slices of a network (the named tensors in its flat parameter vector), and validates sizes, names and numbers. Invalid ones
 * throw GrapevineError `bad_network`.
 */
import type { Slice } from '../../ports/model.ts'
import type { ProgramSpec } from '../../ports/program.ts'
import { byteSize } from '../../util/byte-size.ts'
import { GrapevineError } from '../../util/errors.ts'
import { product } from '../../util/shapes.ts'
import { MAX_LAYER_FLOATS, MAX_PARAMETER_BYTES } from './limits.ts'

/** The slices added so far. Refuses a duplicate name, and a total above MAX_PARAMETER_BYTES. */
export class SliceList {
  readonly all: Slice[] = []
  count = 0
  /** The prefix for the names of slices added from now on. */
  prefix = ''
  readonly #names = new Set<string>()

  add(bare: string, shape: readonly number[]): Slice {
    const name = this.prefix + bare
    if (this.#names.has(name)) {
      throw bad(`two parts of the network are named ${name}; rename the head or vector that clashes`)
    }
    const slice = { name, shape, offset: this.count, length: product(shape) }
    this.count += slice.length
    if (this.count * 4 > MAX_PARAMETER_BYTES) {
      const passes = `the network passes ${MAX_PARAMETER_BYTES / 1_048_576} MiB of parameters at ${name}, where it has ${byteSize(this.count * 4)}`
      throw bad(`${passes}; ${remedyFor(slice)}`)
    }
    this.all.push(slice)
    this.#names.add(name)
    return slice
  }
}

/** A layer with more inputs or outputs than this is that wide because of the environment's spaces. */
const WIDEST_HIDDEN_LAYER = 65_536

function remedyFor({ name, shape }: Slice): string {
  const [inputs = 0, outputs = 0] = shape
  if (!name.endsWith('/kernel') || shape.length !== 2) return 'make it smaller'
  const count = (size: number) => size.toLocaleString('en-US')
  const narrower = 'lower the hyperparameter layers'
  if (inputs > WIDEST_HIDDEN_LAYER)
    return `the observation gives that layer ${count(inputs)} inputs, so make the observation smaller, or ${narrower}`
  if (outputs > WIDEST_HIDDEN_LAYER)
    return `the actions need ${count(outputs)} outputs, so split them into several discrete actions, or ${narrower}`
  return narrower
}

/** The slices of the parameters of a user's training loop. */
export function programSlices({ parameters }: ProgramSpec): readonly Slice[] {
  const slices = new SliceList()
  for (const { name, shape } of parameters) slices.add(name, shape)
  return slices.all
}

export function positive(value: number, what: string): void {
  if (!Number.isSafeInteger(value) || value < 1) throw bad(`the size of ${what} is ${value}; it must be a whole number of at least 1`)
}

export function finite(value: number, what: string): void {
  if (!Number.isFinite(value)) throw bad(`${what} is ${value}; it must be a finite number`)
}

export function bearable(floats: number, what: string): void {
  if (floats > MAX_LAYER_FLOATS) {
    throw bad(`${what} has ${floats} values for one observation, more than the ${MAX_LAYER_FLOATS} allowed; make it smaller`)
  }
}

export function named(name: string): void {
  if (!/^[A-Za-z][A-Za-z0-9_-]{0,63}$/.test(name)) {
    throw bad(`${JSON.stringify(name)} cannot name an output; use a letter, then up to 63 letters, digits, - or _`)
  }
}

export function bad(message: string): GrapevineError<'bad_network'> {
  return new GrapevineError('bad_network', 'local', `${message}.`)
}

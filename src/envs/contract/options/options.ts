/** Reads an environment's options. Unknown names and invalid values are reported, never ignored. */
import { GrapevineError } from '../../../util/errors.ts'
import { nearest } from '../../../util/nearest.ts'

export type Options = Readonly<Record<string, unknown>>

/** A number that an environment takes as an option. */
export interface NumberOption {
  /** The default value. */
  readonly initial: number
  /** The lowest allowed value. `max` is inclusive too. */
  readonly min: number
  readonly max: number
  /** True if the option takes only integers. */
  readonly whole?: boolean
  /** A description of the option, with its unit. */
  readonly meaning: string
}

/** The `initial` values, overridden by `options`. Throws `option` for an unknown name, a wrong type, or a number out of bounds. */
export function readNumbers<Name extends string>(
  id: string,
  options: Options,
  known: Readonly<Record<Name, NumberOption>>,
): Readonly<Record<Name, number>> {
  const entries = Object.entries(known) as [Name, NumberOption][]
  const initial = Object.fromEntries(entries.map(([name, { initial }]) => [name, initial])) as Readonly<Record<Name, number>>
  const read = readOptions(id, options, initial)
  for (const [name, { min, max, whole = false }] of entries) {
    if (read[name] >= min && read[name] <= max && (!whole || Number.isInteger(read[name]))) continue
    throw wrongOption(id, name, `must be ${whole ? 'a whole number ' : ''}from ${min} to ${max}, but it is ${read[name]}`)
  }
  return read
}

/** For environments without options: throws `option` if any is given. */
export function refuseOptions(id: string, options: Options): void {
  readOptions(id, options, {})
}

/**
 * Returns `defaults`, overridden by `options`. Throws `option` for a name that `defaults` lacks, for a value whose type differs from the
 * default's, and for a non-finite number.
 */
export function readOptions<Defaults extends Readonly<Record<string, number | boolean | string>>>(
  id: string,
  options: Options,
  defaults: Defaults,
): Defaults {
  const names = Object.keys(defaults)
  for (const [name, value] of Object.entries(options)) {
    const fallback = defaults[name]
    if (fallback === undefined) {
      const known =
        names.length === 0 ? 'it has none' : `it has ${(nearest(name, names)[0] === undefined ? names : nearest(name, names)).join(', ')}`
      throw new GrapevineError('option', 'local', `${id} has no option "${name}"; ${known}.`, { id, option: name })
    }
    if (typeof value !== typeof fallback || (typeof value === 'number' && !Number.isFinite(value)))
      throw wrongOption(id, name, `must be a ${typeof fallback}, but it is ${JSON.stringify(value)}`)
  }
  return { ...defaults, ...options }
}

export function wrongOption(id: string, name: string, what: string): GrapevineError {
  return new GrapevineError('option', 'local', `Option "${name}" of ${id} ${what}.`, { id, option: name })
}

export function requirePositive(id: string, options: Readonly<Record<string, number>>): void {
  for (const [name, value] of Object.entries(options)) if (!(value > 0)) throw wrongOption(id, name, `must be above 0, but it is ${value}`)
}

export function requireCount(id: string, name: string, value: number): void {
  if (!Number.isInteger(value) || value < 1) throw wrongOption(id, name, `must be an integer of at least 1, but it is ${value}`)
}

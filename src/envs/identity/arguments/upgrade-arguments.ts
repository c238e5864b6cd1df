/**
 * Recognises an environment's arguments in the forms in which earlier releases stored them. Which form a stored value has shows only beside
 * the value that the user types, so this cannot happen when a manifest or policy is decoded.
 */
import { sameButOffsets } from '../../contract/options/indexed.ts'
import type { Options } from '../../contract/options/options.ts'
import { isDigest, isSameArgument } from '../privacy/arguments.ts'
import { sourceOf } from '../source.ts'
import type { Argument } from './kinds.ts'
import { floatIn, itemsIn, mapBeside, withoutKinds } from './kinds.ts'
import { booleanWord, isScalarText, isZeroPadded, readLiteral } from './literals.ts'

/** The number of forms that `rawDigests` (files/upgrade-digests.ts) gives for a file. */
const RAW_FORMS = 5

/**
 * Returns `typed` as the run with the options `stored` has read it. Version 0.9.0 and earlier stored `100.0` as an integer, a tuple as a
 * list, `007` as a number and a settings file's `no` as text. Such a run continues with its command, on the task that it had.
 */
export function asStoredRead(stored: Options, typed: Options): Options {
  return mapBeside(typed, stored, (value, before) => {
    if (floatIn(value) !== undefined && floatIn(value) === before) return before
    if (Array.isArray(before) && itemsIn(value) !== undefined) return itemsIn(value)
    if (typeof before === 'string') return typeof value === 'boolean' && booleanWord(before) === value ? before : value
    if (typeof value !== 'string' || before === undefined) return value
    if (isZeroPadded(value)) return Number(value.replaceAll('_', '')) === before ? before : value
    const unquoted = isScalarText(value) ? (readLiteral(`[${value}]`) as readonly Argument[])[0] : readLiteral(value)
    return sameButOffsets(withoutKinds(unquoted), before) ? before : value
  }) as Options
}

/** The forms of one argument that arguments.ts can compute. */
interface Forms {
  readonly typed: unknown
  isOutputFile(): boolean
  withRawDigests(form: number): unknown
  /** The stored value, parsed as if the user had typed it. */
  readStored(inPython: boolean): unknown
}

/**
 * Whether `stored` is an earlier form of the argument that a manifest would hold as `value` today. Earlier releases stored a file argument
 * as its plain path, or as a digest that depends on line endings, even if the environment writes that file. They stored a JavaScript
 * environment's `False` as text.
 */
export function isStoredForm(id: string, [name, stored]: readonly [string, unknown], value: unknown, forms: Forms): boolean {
  const isStored = (form: unknown): boolean => isSameArgument(name, form, stored)
  if (isStored(forms.typed) || (isDigest(stored) && forms.isOutputFile())) return true
  if (sourceOf(id).inPython) return Array.from({ length: RAW_FORMS }).some((_, form) => isStored(forms.withRawDigests(form)))
  return [false, true].some((inPython) => sameButOffsets(forms.readStored(inPython), value))
}

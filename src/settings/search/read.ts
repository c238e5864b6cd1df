/** Parses the value of `--search` in the forms of the command line, a settings file and the library. choice.ts interprets the names. */
import type { Ends } from '../../learn/search/ranges.ts'
import type { SearchSpace } from '../../ports/search-space.ts'
import { yesOrNo } from '../readers.ts'
import { asNumber, type Read, shown } from '../values.ts'

/** The ranges of `--search`, under the names that the user typed. An entry without `ends` stands for that name's default range. */
export type NamedRanges = readonly { readonly name: string; readonly ends?: Ends }[]

const FORM = 'NAME=LOW..HIGH, such as learningRate=1e-5..1e-2'

/**
 * Reads `--search`. In the result, true means the algorithm's default space. Ranges are written as `a=1..2,b=3..4`, as a list of such
 * texts, or as a map from names to `1..2` or [1, 2].
 */
export function readSearch(value: unknown): Read<boolean | NamedRanges> {
  const said = yesOrNo(value)
  if ('value' in said) return said
  const entries = entriesOf(value)
  if (entries === null || entries.length === 0) return { fault: `must stand alone or have ranges, each ${FORM}, not ${shown(value)}` }
  const ranges: NamedRanges[number][] = []
  for (const [name, written] of entries) {
    const ends = endsOf(written)
    if (name === '' || (ends === null && written !== true))
      return { fault: `takes ${FORM}, not ${shown(`${name}=${typeof written === 'string' ? written : shown(written)}`)}` }
    ranges.push(ends === null ? { name } : { name, ends })
  }
  return { value: ranges }
}

/** Whether a raw value of `--search` requests a search. An invalid value counts as a request. */
export function asksForSearch(value: unknown): boolean {
  const said = yesOrNo(value ?? false)
  return !('value' in said) || said.value
}

/** Formats a search space as `readSearch` accepts it, sorted by name. */
export function spaceText(space: SearchSpace): string {
  return Object.entries(space)
    .map(([name, { low, high }]) => `${name}=${low}..${high}`)
    .sort()
    .join(',')
}

/** Converts search ranges in a program's flags to their command-line text. */
export function withSearchText(flags: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const read = typeof flags.search === 'object' ? readSearch(flags.search) : null
  if (read === null || 'fault' in read || typeof read.value === 'boolean') return flags
  return { ...flags, search: rangesText(read.value) }
}

/** Formats the ranges that `readSearch` has read as their command-line text. */
export function rangesText(ranges: readonly { readonly name: string; readonly ends?: readonly number[] | undefined }[]): string {
  return ranges.map(({ name, ends }) => (ends === undefined ? name : `${name}=${ends.join('..')}`)).join()
}

function entriesOf(value: unknown): (readonly [string, unknown])[] | null {
  if (value !== null && typeof value === 'object' && !Array.isArray(value)) return Object.entries(value)
  const texts = [value].flat()
  if (!texts.every((text) => typeof text === 'string')) return null
  return texts
    .flatMap((text) => text.split(','))
    .filter((part) => part.trim() !== '')
    .map((part) => {
      const [name = '', ...rest] = part.split('=')
      return [name.trim(), rest.length === 0 ? true : rest.join('=')]
    })
}

function endsOf(written: unknown): Ends | null {
  // Three dots are refused as ambiguous: `1...5` could be `1.` to `5`, or `1` to `.5`.
  const texts = typeof written === 'string' && !written.includes('...') ? written.split('..').map((end) => end.trim()) : written
  const ends = Array.isArray(texts) ? texts.map(asNumber) : []
  return ends.length === 2 && ends.every(Number.isFinite) ? [ends[0]!, ends[1]!] : null
}

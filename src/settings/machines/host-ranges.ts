/**
 * Expands Slurm's host lists, such as `node[01-04,07],rack[1-2]gpu[1-8]`. A range is counted before it is expanded, so even a huge range is
 * refused at once.
 */
import { MAX_HOST_NAME_LENGTH, MAX_HOSTS } from '../limits.ts'
import { type Read, shown } from '../values.ts'

const EXAMPLE = 'write a range as node[01-04,07]'

/** Matches a host name that is an IPv6 address in brackets. Those brackets are not a range. */
const IPV6 = /^(?:ssh:\/\/)?(?:[^[\]]*@)?\[[\da-f]*:[\da-f]*:[^[\],]*\](?::[^[\]]*)?$/i

/** Splits a list at its commas, except those in brackets or in the quoted value of a field. */
export function splitHostList(text: string): string[] {
  const entries = ['']
  for (const [part] of text.matchAll(/\[[^[\]]*\]|="[^"]*"|='[^']*'|./gs)) entries.push(part === ',' ? '' : entries.pop() + part)
  return entries
}

/** All names that `pattern` stands for, in Slurm's order. Text outside the brackets, such as `user@` or `:4`, is part of every name. */
export function expandRanges(pattern: string): Read<readonly string[]> {
  if (IPV6.test(pattern)) return pattern.length > MAX_HOST_NAME_LENGTH ? tooLong(pattern) : { value: [pattern] }
  let names = ['']
  // Text that all names share is appended once, and not part by part to every name.
  let shared = ''
  let longest = 0
  for (const [i, part] of pattern.split(/\[([^[\]]*)\]/).entries()) {
    if (/[[\]]/.test(part)) return { fault: `has an unmatched bracket in ${shown(pattern)}; ${EXAMPLE}` }
    const endings = i % 2 === 0 ? { value: [part] } : numbersIn(part, pattern, Math.floor(MAX_HOSTS / names.length))
    if ('fault' in endings) return endings
    longest += Math.max(...endings.value.map(({ length }) => length))
    if (longest > MAX_HOST_NAME_LENGTH) return tooLong(pattern)
    if (endings.value.length === 1) shared += endings.value[0]
    else {
      names = names.flatMap((name) => endings.value.map((ending) => name + shared + ending))
      shared = ''
    }
  }
  return { value: names.map((name) => name + shared) }
}

function tooLong(pattern: string): { readonly fault: string } {
  return { fault: `has a name of more than ${MAX_HOST_NAME_LENGTH} characters in ${shown(pattern)}; write hosts as a,b:4` }
}

/**
 * Expands the numbers in one pair of brackets, or returns a fault if there are more than `most`. A range pads its numbers with zeros to the
 * width of its first number.
 */
function numbersIn(list: string, pattern: string, most: number): Read<readonly string[]> {
  const numbers: string[] = []
  for (const range of list.split(',')) {
    const refusal = (why: string) => ({ fault: `has ${shown(range)} in ${shown(pattern)}, which ${why}` })
    const [, from, to] = /^(\d+)(?:-(\d+))?$/.exec(range.trim()) ?? []
    if (from === undefined) return refusal(`is neither a number nor a range; ${EXAMPLE}`)
    if (Math.max(from.length, to?.length ?? 0) > MAX_HOST_NAME_LENGTH) return tooLong(pattern)
    const [first, last] = [BigInt(from), BigInt(to ?? from)]
    if (last < first) return refusal(`is a range that runs backwards; write ${to}-${from}`)
    if (last - first >= most - numbers.length) return refusal(`makes more than ${MAX_HOSTS} hosts; give a smaller range`)
    for (let number = first; number <= last; number++) numbers.push(String(number).padStart(from.length, '0'))
  }
  return { value: numbers }
}

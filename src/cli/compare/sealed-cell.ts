/** Keeps private arguments (envs/identity/privacy) out of a comparison's results, tables and pictures, whether they are set or varied. */
import { privateOptions, sealWith } from '../../envs/identity/privacy/arguments.ts'
import { namedValues, withoutPrivateText } from '../../envs/identity/privacy/text.ts'
import { ENVIRONMENT_PREFIX } from '../../settings/assignments.ts'
import { PLACEHOLDER, withPlaceholders } from '../../settings/machines/private-flags.ts'
import { type Cell, environmentOptionsOf, type Placed } from '../../sim/compare/cell.ts'
import { type Given, learningChoices, variedIn } from '../../sim/compare/grid.ts'
import { commandAsTyped, type Flags } from '../../util/shell/command.ts'
import type { Named } from './one-task/sample.ts'

/** A run with its private arguments, and the `--set` names of those arguments. */
export interface Private {
  readonly plain: Placed
  readonly hidden: readonly string[]
}

type Sealable = Pick<Cell, 'env' | 'task' | 'flags' | 'study'>

/** The `--set` names of the private arguments of `cell`. `named` is its environment, or undefined if that is built in. */
export function hiddenIn(cell: Placed, named: Named | undefined): string[] {
  if (named?.module === undefined) return []
  const options = privateOptions({ id: named.id, version: named.module.version, options: environmentOptionsOf(cell) })
  return Object.keys(namedValues(ENVIRONMENT_PREFIX, options))
}

/** The comparison's command, without the values of the arguments that are `hidden` in any of its runs. */
export function commandOf(given: Given, hidden: readonly string[]): string {
  const choices = new Map(learningChoices(given))
  const vary = variedIn(given).map((one) => {
    const typed = typeof one === 'string' ? one : one.join('=')
    const name = typed.split('=')[0]!
    return hidden.includes(name) ? `${name}=${choices.get(`set.${name}`)!.map((_, i) => `${PLACEHOLDER}${i + 1}`)}` : typed
  })
  return commandAsTyped(['compare'], withPlaceholders({ ...(given as Flags), ...(vary.length > 0 && { vary }) }, hidden))
}

/** A sentence that explains the labels of `shownCell`, or null if no varied argument is `hidden`. */
export function numberingNote(given: Given, hidden: readonly string[]): string | null {
  const [name] = learningChoices(given).flatMap(([one, values]) => (values.length > 1 && hidden.includes(setName(one)) ? setName(one) : []))
  return name === undefined ? null : `Text arguments are private, so ${name} #1 stands for the first value that was given, and so on.`
}

/** Returns `text` without the private values of a run. */
export function withoutPrivate(text: string, { plain, hidden }: Private): string {
  const all = namedValues(ENVIRONMENT_PREFIX, environmentOptionsOf(plain))
  return withoutPrivateText(text, Object.fromEntries(Object.entries(all).filter(([name]) => hidden.includes(name))))
}

/** `cell` for the results file, with a seal for each `hidden` value. The salt follows from the task, so that a repeated command finds it. */
export function sealedCell<C extends Sealable>(cell: C, hidden: readonly string[]): C {
  return withValues(cell, hidden, (name, value) => sealWith(name, value, cell.task ?? cell.env))
}

/**
 * `cell` for labels, tables and pictures. A `hidden` value that is varied gets its position among the given ones, such as #2. Any other gets
 * a seal with the salt of `occasion`, which must be the same for all runs.
 */
export function shownCell<C extends Sealable>(cell: C, hidden: readonly string[], given: Given, occasion: string): C {
  return withValues(cell, hidden, (name, value) => {
    const values = new Map(learningChoices(given)).get(name)!
    return values.length > 1 ? `#${values.indexOf(value) + 1}` : sealWith(name, value, occasion)
  })
}

function withValues<C extends Sealable>(cell: C, hidden: readonly string[], replace: (name: string, value: string) => string): C {
  const replaced = (flags: Cell['flags']): Cell['flags'] =>
    Object.fromEntries(Object.entries(flags).map(([name, value]) => [name, hidden.includes(setName(name)) ? replace(name, value) : value]))
  return { ...cell, flags: replaced(cell.flags), ...(cell.study && { study: replaced(cell.study) }) }
}

function setName(flagName: string): string {
  return flagName.replace(/^set\./, '')
}

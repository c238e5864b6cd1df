/** Keeps private arguments (envs/privacy) out of a comparison's results, tables and pictures. */
import { isSeal, sealWith } from '../../envs/privacy/arguments.ts'
import { namedValues, withoutPrivateText } from '../../envs/privacy/text.ts'
import type { OwnModule } from '../../ports/learner-settings.ts'
import { ENVIRONMENT_PREFIX, earlyOptions } from '../../settings/assignments.ts'
import { privateNames, withPlaceholders } from '../../settings/machines/private-flags.ts'
import { assignmentsOf, type Cell } from '../../sim/compare/cell.ts'
import { type Given, variedIn } from '../../sim/compare/grid.ts'
import { commandAsTyped, type Flags } from '../../util/shell/command.ts'

/** The names of the private arguments among `--set`, and the comparison's command without their values. `own` is its custom environment. */
export function privacyOf(
  given: Given,
  own: { readonly id: string; readonly module: OwnModule } | null,
): { readonly hidden: readonly string[]; readonly command: string } {
  const hidden = own === null ? [] : privateNames({ ...own.module, id: own.id, options: {} }, earlyOptions([given.set], given.env))
  const vary = variedIn(given).map((one) => (typeof one === 'string' ? one : one.join('=')))
  const typed = { ...(given as Flags), ...(vary.length > 0 && { vary }) }
  return { hidden, command: commandAsTyped(['compare'], withPlaceholders(typed, hidden)) }
}

/** Returns `text` without the values of those arguments of the cell `plain` whose names are `hidden`. */
export function withoutPrivate(
  text: string,
  { plain, hidden }: { readonly plain: Pick<Cell, 'env' | 'flags'>; readonly hidden: readonly string[] },
): string {
  const all = namedValues(ENVIRONMENT_PREFIX, earlyOptions([assignmentsOf(plain.flags)], plain.env))
  return withoutPrivateText(text, Object.fromEntries(Object.entries(all).filter(([name]) => hidden.includes(name))))
}

/**
 * Returns `cell` with a seal for each `--set` value that has one of these `names`. The salt follows from the environment, so that a repeated
 * command finds its earlier results. Values of `--vary` are not among the names, because they label the rows.
 */
export function sealedCell<C extends Pick<Cell, 'env' | 'task' | 'flags' | 'study'>>(cell: C, names: readonly string[]): C {
  const sealedFlags = (flags: Cell['flags']): Cell['flags'] => {
    const isPrivate = ([name, value]: [string, string]) => names.includes(name.replace(/^set\./, '')) && !isSeal(value)
    const seals = Object.entries(flags)
      .filter(isPrivate)
      .map(([name, value]) => [name, sealWith(name, value, cell.task ?? cell.env)])
    return { ...flags, ...Object.fromEntries(seals) }
  }
  return { ...cell, flags: sealedFlags(cell.flags), ...(cell.study && { study: sealedFlags(cell.study) }) }
}

/** Keeps private arguments (envs/privacy) out of a comparison's results, tables and pictures. */
import { isSeal, sealWith } from '../../envs/privacy/arguments.ts'
import type { Cell } from '../../sim/compare/cell.ts'

/**
 * Returns `cell` with a seal for each `--set` value that has one of these `names`. The salt follows from the environment, so that a repeated
 * command finds its earlier results. Values of `--vary` are not among the names, because they label the rows.
 */
export function sealedCell(cell: Cell, names: readonly string[]): Cell {
  const sealedFlags = (flags: Cell['flags']): Cell['flags'] => {
    const isPrivate = ([name, value]: [string, string]) => names.includes(name.replace(/^set\./, '')) && !isSeal(value)
    const seals = Object.entries(flags)
      .filter(isPrivate)
      .map(([name, value]) => [name, sealWith(name, value, cell.task ?? cell.env)])
    return { ...flags, ...Object.fromEntries(seals) }
  }
  return { ...cell, flags: sealedFlags(cell.flags), ...(cell.study && { study: sealedFlags(cell.study) }) }
}

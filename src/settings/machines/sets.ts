/** Reads and combines the values of `--set` in printed commands. */
import { MAX_ROWS, MAX_ROWS_OPTION } from '../../envs/contract/options/max-rows.ts'
import { hyperparameterMeant } from '../../learn/other-names.ts'
import type { Flags } from '../../util/shell/command.ts'

/** The setting that a `--set` value such as `ent_coef=0` is for, whichever of its names it uses. */
export function settingIn(set: string): string {
  const name = set.split('=')[0]!
  return hyperparameterMeant(name) ?? name
}

/** The `--set` values `over`, with those of `under` for the other settings. `place` says where `over` stands among them. */
export function overlaid(over: Flags[string], under: readonly string[], place: 'first' | 'last'): string[] {
  const own = setsIn(over)
  const meant = (set: string) => settingIn(set).replace(`env.${MAX_ROWS_OPTION}`, MAX_ROWS)
  const others = under.filter((set) => !own.some((one) => meant(one) === meant(set)))
  return place === 'first' ? [...own, ...others] : [...others, ...own]
}

export function setsIn(set: Flags[string]): string[] {
  return [set ?? []].flat().map(String)
}

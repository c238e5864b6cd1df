/** Puts the plain arguments that this machine has in the place of a manifest's seals (arguments.ts). */

import type { Options } from '../../contract/options/options.ts'
import { manifestOptions, readArguments } from '../arguments/arguments.ts'
import { withoutKinds } from '../arguments/kinds.ts'
import { sourceOf } from '../source.ts'
import { isSameArgument, type Stated, sealedNames } from './arguments.ts'

/**
 * Returns a manifest with its seals opened. `stored` has the values of `--set env.NAME` that a data folder keeps, and `typed` the options
 * that the user gave. An argument that neither of them matches stays sealed.
 */
export function withSealsOpened<Holder extends { readonly environment?: Stated | undefined }>(
  holder: Holder,
  stored: Options = {},
  typed: Options = {},
): Holder {
  const { environment } = holder
  if (environment === undefined) return holder
  const { id, options } = environment
  const opened = sealedNames(options).flatMap((name) => {
    const kept = readArguments({ [name]: stored[`env.${name}`] }, sourceOf(id).inPython)[name]
    // A path counts as it was typed too, because a file that the environment writes did not exist when the run was created.
    const given = sourceOf(id).inPython ? typed[name] : withoutKinds(typed[name])
    const forms = [kept, given].flatMap((value) => [manifestOptions(id, { [name]: value })[name], value])
    const value = forms.find((form) => isSameArgument(name, options[name], form))
    return value === undefined ? [] : [[name, value]]
  })
  return opened.length === 0
    ? holder
    : { ...holder, environment: { ...environment, options: { ...options, ...Object.fromEntries(opened) } } }
}

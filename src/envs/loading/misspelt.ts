/**
 * Finds misspelt options of a JavaScript environment, which accepts an option that nothing reads. Only the source text is examined, because
 * an object that records its reads would behave differently from the user's own.
 */

import { nearest } from '../../util/nearest.ts'
import { FIT_OPTIONS } from '../contract/options/fit.ts'
import { GRAPEVINE_OPTIONS } from '../identity/arguments/arguments.ts'

/** Matches the first parameter of a class's constructor or of a function, unless that parameter is destructured. */
const PARAMETER = /^(?:class\b[\s\S]*?\bconstructor\s*\(|(?:async\s+)?(?=[\w$]+\s*=>)|(?!class\b)[^(]*\()\s*(?:\.\.\.)?([\w$]+)/

/** Matches the ways to take options without naming them: the rest of a destructured object, `arguments`, and a bound function. */
const UNNAMED = /\.\.\.[\w$]+\s*\}\s*[=)]|\barguments\b|\[native code\]/

/** Captures a module's text from the function `make` on, or from a default export that is a function or a class without a base class. */
const ENTRY =
  /\bexport\s+(?:const\s+make\s*=\s*(?=(?:async\s*)?(?:\(|[\w$]+\s*=>))|(?=(?:async\s+)?function\s+make\s*\()|default\s+(?=(?:async\s+)?function\b|class\s+[\w$]+\s*\{))(.*)/s

/** Matches the ways to list an object's members, or to build a member's name. */
const LISTS_MEMBERS =
  /\bObject\.(?:entries|keys|values|assign)|\bJSON\.stringify|\bReflect\.|\bfor\s*\([^)]*\bin\b|\{[^{}()[\]]*\.\.\.|\barguments\b|\[\s*(?:`|['"][^\]]*\+)/

/** The names of the `options` that are meant for the environment's own code. */
export function ownOptions(options: object): string[] {
  return Object.keys(options).filter((name) => !GRAPEVINE_OPTIONS.includes(name) && !FIT_OPTIONS.includes(name))
}

export interface OptionWarning {
  readonly code: 'unread_option' | 'no_effect'
  readonly message: string
}

/** Whether code can read an option without naming it: `never`, `hardly` (by a name that comes from data), or `maybe`. */
export type UnnamedReads = 'never' | 'hardly' | 'maybe'

/**
 * The findings about those `names` that the source `text` of `environment` never has. An option is proved to be unread if the code has no
 * other way to read it, or hardly one and a similar word. With only a similar word, the finding claims no more than was seen.
 */
export function unnamedOptions(environment: string, names: readonly string[], text: string, reads: UnnamedReads): OptionWarning[] {
  const words = [...new Set(text.match(/[\w$]+/g))]
  return names.flatMap((name): OptionWarning[] => {
    if (words.includes(name) || (/[^\w$]/.test(name) && text.includes(name))) return []
    const [meant] = nearest(name, words, 1)
    const never = `The code of ${environment} never names the option "${name}"`
    const remedy = meant === undefined ? 'leave it out.' : `did you mean "${meant}"?`
    if (reads === 'never' || (reads === 'hardly' && meant !== undefined))
      return [{ code: 'unread_option', message: `${never}, so it has no effect; ${remedy}` }]
    return meant === undefined ? [] : [{ code: 'no_effect', message: `${never}, so it may have no effect; ${remedy}` }]
  })
}

/** How a module may read options. `own` is the text of its file, and `whole` that of all its local files. */
export function unnamedReadsOf(own: string, whole: string, importsPackages: boolean): UnnamedReads {
  const make = ENTRY.exec(own)?.[1]
  if (make !== undefined && !whole.includes('makeVector') && !passesOptionsOn(make)) return 'never'
  return importsPackages || LISTS_MEMBERS.test(whole) ? 'maybe' : 'hardly'
}

/** Whether the class or function with this source `text` may hand its options to other code than its base class. */
export function passesOptionsOn(text: string): boolean {
  if (UNNAMED.test(text)) return true
  const name = PARAMETER.exec(text)?.[1]?.replaceAll('$', '\\$')
  if (name === undefined) return false
  // The options stay here if each use of their name destructures them, calls `super`, reads a member, or declares a parameter.
  const before = String.raw`[\w$]|[^.]\.|\}\s*=\s*|\bsuper\(`
  const after = String.raw`[\w$]|\s*(?:\??\.|=>)|[^(){};]*(?:\{\}\s*)?\)\s*(?:\{|=>)`
  return new RegExp(`(?<!${before})${name}(?!${after})`).test(text)
}

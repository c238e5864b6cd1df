/**
 * Finds misspelt options of a JavaScript environment, which accepts an option that nothing reads. Only the source text is examined, because
 * an object that records its reads would behave differently from the user's own.
 */
import { nearest } from '../../util/nearest.ts'
import { GRAPEVINE_OPTIONS } from '../python/tasks/arguments.ts'

/** Matches the first parameter of a class's constructor or of a function, unless that parameter is destructured. */
const PARAMETER = /^(?:class\b[\s\S]*?\bconstructor\s*\(|(?:async\s+)?(?=[\w$]+\s*=>)|(?!class\b)[^(]*\()\s*(?:\.\.\.)?([\w$]+)/

/** Matches the ways to take options without naming them: the rest of a destructured object, and `arguments`. */
const UNNAMED = /\.\.\.[\w$]+\s*\}\s*[=)]|\barguments\b/

/** The names of the `options` that are meant for the environment's own code. */
export function ownOptions(options: object): string[] {
  return Object.keys(options).filter((name) => !GRAPEVINE_OPTIONS.includes(name))
}

/**
 * A warning for each of `names` that the source `text` of `environment` never has, although it has a similar word. The code may still pass
 * the option on to a package, so the warning claims only what was seen.
 */
export function misspeltOptions(environment: string, names: readonly string[], text: string): string[] {
  const words = [...new Set(text.match(/[\w$]+/g))]
  return names.flatMap((name) => {
    const [meant] = words.includes(name) || (/[^\w$]/.test(name) && text.includes(name)) ? [] : nearest(name, words, 1)
    return meant === undefined
      ? []
      : `The code of ${environment} never names the option "${name}", so it may have no effect; did you mean "${meant}"?`
  })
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

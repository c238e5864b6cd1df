/** How the values of a callback's `set_attr` reach the training instances of an environment. */
import { sourceOf } from './source.ts'

/**
 * The key of the environment option that names the file with the values of `set_attr`. The key is a symbol, which cannot be serialised, so
 * that settings received from another peer can never name a local file.
 */
export const ATTRIBUTES_FILE = Symbol('attributes file')

/**
 * Whether `set_attr` can reach the instances of `id`. `isLoaded` is false for an environment that exists only as an entry of `registerEnv`.
 */
export function takesAttributes(id: string, isLoaded: boolean): boolean {
  const { inPython, kind } = sourceOf(id)
  return inPython || (kind === 'module' && isLoaded)
}

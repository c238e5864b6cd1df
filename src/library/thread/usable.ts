/** Refuses the options that the library's worker thread cannot serve, because only the program's thread has their code. */
import { isCustomAlgorithm } from '../../learn/algorithms/registry.ts'
import { isCustomStrategy } from '../../settings/strategy-names.ts'
import { usageError } from '../../util/errors.ts'
import { livesHere, named } from '../environments.ts'

type Choices = Readonly<Record<string, unknown>>

/** The name of the chosen algorithm or averaging strategy if the program has registered it, or undefined if both are built in. */
export function customPartOf({ algo, strategy }: Choices): string | undefined {
  return isCustomAlgorithm(String(algo)) ? String(algo) : isCustomStrategy(String(strategy)) ? String(strategy) : undefined
}

/** Throws `usage` for a custom algorithm or strategy, and for `hosts` with an environment that exists only in the program's thread. */
export function requireUsableInThread({ hosts, env, evalEnv, ...others }: Choices): void {
  const custom = customPartOf(others)
  if (custom !== undefined) {
    const message = `${custom} is registered only in this program's thread; to use it, give createPeer the id of a built-in environment, or of a synchronous one of registerEnv.`
    throw usageError(message)
  }
  const lent = [env, evalEnv].find((one) => one !== undefined && livesHere(one))
  if (hosts === undefined || lent === undefined) return
  const message = `hosts needs a file, because ${named(lent).name} exists only in this program; export it as the default of a module, and give that module's path, such as './env.ts'.`
  throw usageError(message)
}

/**
 * The environment variables of launched peers. The values of `--env-vars` travel on ssh's standard input, and exist on a host only in the
 * environment of its processes. Of any other variable that the environment's source names, only a salted digest is compared.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { namedVariables } from '../envs/loading/variables.ts'
import { flag } from '../util/advice.ts'
import { usageError } from '../util/errors.ts'
import { listed } from '../util/listed.ts'

export type Variables = Readonly<Record<string, string>>

export interface TaskVariables {
  readonly forwarded: Variables
  /** The names in the environment's sources that may be variables, apart from the forwarded ones. */
  readonly named: readonly string[]
}

/** `names` are those of `--env-vars`, and `paths` the files that hosts get. Throws `usage` for a name that is not set here. */
export function taskVariables(names: readonly string[] = [], paths: Iterable<string>, env = process.env): TaskVariables {
  const unset = names.filter((name) => !Object.hasOwn(env, name))
  if (unset.length === 0) {
    const forwarded = Object.fromEntries(names.map((name) => [name, env[name]!]))
    return { forwarded, named: namedVariables(paths).filter((name) => !names.includes(name)) }
  }
  const [are, them] = unset.length === 1 ? ['is', 'it'] : ['are', 'them']
  throw usageError(
    `${flag('env-vars')} names ${listed(unset)}, which ${are} not set here; set ${them} before you start, or leave ${them} out.`,
  )
}

/** For each of `names`, a digest of its value in `env`, or null if it is not set. */
export function variableDigests(names: readonly string[], salt: string, env = process.env): (string | null)[] {
  return names.map((name) => (Object.hasOwn(env, name) ? createHmac('sha256', salt).update(env[name]!).digest('hex') : null))
}

export interface DifferingVariable {
  readonly name: string
  readonly isSet: 'here' | 'there' | 'both'
}

/** Those of `names` that differ between this process and a host, where `digestsThere` runs `variableDigests`. */
export async function differingVariables(
  names: readonly string[],
  digestsThere: (names: readonly string[], salt: string) => Promise<readonly (string | null)[]>,
  env = process.env,
): Promise<DifferingVariable[]> {
  if (names.length === 0) return []
  const salt = randomBytes(16).toString('hex')
  const [here, there] = [variableDigests(names, salt, env), await digestsThere(names, salt)]
  return names.flatMap((name, i) =>
    here[i] === there[i] ? [] : { name, isSet: there[i] === null ? 'here' : here[i] === null ? 'there' : 'both' },
  )
}

/** The warning about the host `host`. `differing` is not empty, and `forwarded` has the names that `--env-vars` already gives. */
export function variablesText(host: string, differing: readonly DifferingVariable[], forwarded: readonly string[]): string {
  const how = { here: 'is set only here', there: 'is set only there', both: 'has another value there' }
  const clauses = differing.map(({ name, isSet }) => `${name} ${how[isSet]}`)
  const sendable = differing.filter(({ isSet }) => isSet !== 'there').map(({ name }) => name)
  const remedy =
    sendable.length > 0
      ? `To give hosts this machine's values, stop the run and start it again with ${flag('env-vars', [...forwarded, ...sendable].join(','))}.`
      : "If that is not meant, remove the setting from that host's login."
  return `Host ${host} may train on another task, because the environment's source names variables that differ there: ${listed(clauses)}. ${remedy}`
}

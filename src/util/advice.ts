/**
 * Formats a setting for a message in the syntax of the interface that started this process. A message that a caller of `train` may see uses
 * these functions instead of spelling out a flag, so that its advice works there too.
 *
 *                                 shell                  train, policy            loop
 *   flag('max-memory', '6GiB')    --max-memory 6GiB      max_memory="6GiB"        flags=["--max-memory", "6GiB"]
 *   assignment('env.fee', 0.1)    --set env.fee=0.1      env_kwargs={"fee": 0.1}
 *   assignedName('batchSize')     batchSize (--set)      batch_size
 *
 * TypeScript's `train` and its policy get the same keywords as members of an object: `maxMemory: "6GiB"`, `envKwargs: {"fee": 0.1}`.
 */
import { type Flags, flagWords } from './shell/command.ts'

/**
 * The interface that started this process. `shell` is the command line, or `createPeer`, whose options are the same flags. The others
 * are `train`, its policy, and a Python training loop's `Swarm`.
 */
export type Caller = 'shell' | 'train' | 'policy' | 'loop'

/** The environment variable that names the caller. Threads and launched peers inherit it. */
export const CALLER_VARIABLE = 'GRAPEVINE_CALLER'

/** A value of CALLER_VARIABLE. The suffix `.ts` means that the caller is TypeScript code, and not Python. */
export type NamedCaller = Caller | `${Caller}.ts`

type Value = string | number | boolean

/** The flags that `grapevine.train` does not accept, because it sets them itself or could not return a policy if they were given. */
export const NOT_IN_TRAIN: readonly string[] = ['set', 'resume', 'continue', 'observe', 'network', 'program']

/** The flags that are also keyword arguments of a policy's `evaluate` or `save`. LOOP_KEYWORDS lists those of `Swarm`. */
const POLICY_KEYWORDS = ['env', 'episodes', 'n-envs', 'seed', 'deterministic', 'opponent', 'accept', 'inputs']
const LOOP_KEYWORDS = ['lan', 'rendezvous', 'swarm-key', 'data-dir', 'hosts', 'requirements', 'env-vars', 'include']

/** The flags whose values a call gives as numbers. */
const NUMERIC_FLAGS = ['seed', 'expect', 'period', 'share-experience', 'threshold', 'eval-every']

/** The `--set` names whose Python keyword is not simply the name in snake case. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['environments', 'n_envs'],
  ['env.processes', 'processes'],
])

/** Matches placeholders that the user is meant to replace. They are not quoted. */
const PLACEHOLDER = /^(?:N|VALUE|FILE|KEY-FILE|PATH|MyEnv|\.\.\.)$/

function callerVariable(): string {
  return globalThis.process?.env?.[CALLER_VARIABLE] ?? ''
}

export function caller(): Caller {
  const named = callerVariable().replace(/\.ts$/, '')
  return named === 'train' || named === 'policy' || named === 'loop' ? named : 'shell'
}

export function inTypeScript(): boolean {
  return callerVariable().endsWith('.ts')
}

export function namedCaller(): NamedCaller {
  return inTypeScript() ? `${caller()}.ts` : caller()
}

/** Spells a keyword argument of `train` for the caller: camelCase in TypeScript, snake_case in Python. `name` may be in either style. */
export function keywordName(name: string): string {
  return inTypeScript() ? camelCase(name) : snakeCase(name)
}

/** Formats a keyword argument of `train` with its value, as the caller would write it. Without a value, only the keyword appears. */
export function keyword(name: string, value?: unknown): string {
  return keywordName(name) + (inTypeScript() ? (value === undefined ? '' : ': ') : '=') + literal(value)
}

/**
 * Picks the text for the current caller, for advice that differs in more than syntax. A caller without its own text gets the `python` text,
 * or else the `shell` text.
 */
export function byCaller(texts: { readonly shell: string } & { readonly [Name in Caller | 'python' | 'typescript']?: string }): string {
  return (inTypeScript() ? texts.typescript : undefined) ?? texts[caller()] ?? texts.python ?? texts.shell
}

/** Formats a flag, given its name without dashes. Pass true as `value` for a switch, or no value just to mention the flag. */
export function flag(name: string, value?: Value): string {
  const words = value === undefined || value === true ? [`--${name}`] : [`--${name}`, `${value}`]
  const from = caller()
  if (from === 'shell') return words.join(' ')
  if (hasKeyword(from, name)) return keyword(name, name === 'env' && value === 'MODULE' ? 'MyEnv' : value)
  if (from !== 'loop') return `the command line's ${words.join(' ')}`
  return `flags=[${[...words.map((word) => JSON.stringify(word)), ...(value === undefined ? ['...'] : [])].join(', ')}]`
}

/** Formats a `--set` assignment of a hyperparameter or of `env.OPTION`. */
export function assignment(name: string, value?: Value): string {
  const [prefix, option] = optionIn(name)
  if (takesAssignments()) return prefix ? keyword(`${prefix}_kwargs`, { [option]: value ?? '...' }) : keyword(spelled(name), value)
  const text = value === undefined ? name : `${name}=${value}`
  return flag('set', caller() === 'shell' && text.includes('{') ? `"${text}"` : text)
}

/** Formats the name of a `--set` setting for use within a sentence. `names` may contain several names, or quotes. */
export function assignedName(names: string): string {
  return takesAssignments() ? names.replace(/\w+/g, spelled) : `${names} (--set)`
}

/** A hyperparameter's name as the caller writes it. */
export function spelled(name: string): string {
  return takesAssignments() ? keywordName(KEYWORDS.get(name) ?? name) : name
}

/** Several flags with their values, to be pasted: quoted for the shell, or as the arguments of a call. */
export function flagsText(flags: Flags): string {
  if (!takesAssignments()) return flagWords(flags).join(' ')
  const keywords = Object.entries(flags).flatMap(([name, value]) => {
    if (value === undefined || value === false) return []
    if (name === 'set') return assignmentKeywords([value].flat().map((text) => assignmentIn(String(text))))
    if (typeof value !== 'object')
      return [flag(name, NUMERIC_FLAGS.includes(name) && Number.isFinite(Number(value)) ? Number(value) : value)]
    return value.length === 0 ? [] : [hasKeyword(caller(), name) ? keyword(name, value) : `${flag(name)}${literal(value)}`]
  })
  return keywords.join(', ')
}

/** The option that resumes a stopped run, in the caller's syntax. */
export function resuming(): string {
  return byCaller({ shell: 'start --resume', python: `${keyword('data_dir')} with this folder` })
}

/** Advice that ends a message about a failed environment. A Python caller has no file to check, and gets the traceback instead. */
export function checking(): string {
  return byCaller({ shell: 'correct it, then try it with `grapevine envs --check`', python: 'correct it, and try again' })
}

export function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`).replaceAll('-', '_')
}

export function camelCase(name: string): string {
  return name.replace(/[_-]([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())
}

function hasKeyword(from: Caller, name: string): boolean {
  return from === 'train' ? !NOT_IN_TRAIN.includes(name) : (from === 'policy' ? POLICY_KEYWORDS : LOOP_KEYWORDS).includes(name)
}

function takesAssignments(): boolean {
  return caller() === 'train' || caller() === 'policy'
}

/** Splits a name such as `env.fee` into its prefix and the option. The prefix is undefined if `name` has a keyword argument of its own. */
function optionIn(name: string): [prefix: string | undefined, option: string] {
  const [, prefix, option = name] = (!KEYWORDS.has(name) && /^(env|evalEnv)\.(.*)/.exec(name)) || []
  return [prefix, option]
}

/** Formats assignments as keywords. The environment's options are merged, because a call can have only one `env_kwargs`. */
function assignmentKeywords(assigned: readonly (readonly [name: string, value: unknown])[]): string[] {
  const { own = [], ...options } = Object.groupBy(assigned, ([name]) => optionIn(name)[0] ?? 'own')
  const kwargs = Object.entries(options).map(([prefix, pairs = []]) => {
    const values = Object.fromEntries(pairs.map(([name, value = '...']) => [optionIn(name)[1], value]))
    return keyword(`${prefix}_kwargs`, values)
  })
  return [...own.map(([name, value]) => keyword(spelled(name), value)), ...kwargs]
}

/** A literal that is printed as it was typed, because JSON would change it. */
class PythonLiteral {
  readonly text: string

  constructor(text: string) {
    this.text = text.replace(/"(?:[^"\\]|\\.)*"|\b(true|false|null)\b/g, (all, word) => (word ? literal(JSON.parse(word)) : all))
  }
}

/** Whether `text` is a Python literal that has a tuple or a float. */
function hasPythonKinds(text: string): boolean {
  const unquoted = text.replace(/"(?:[^"\\]|\\.)*"/g, '')
  const words = unquoted.split(/[\s,:()[\]{}]/)
  const isLiteral = words.every((word) => /^(|true|false|null|-?\d+(\.\d+)?(e[+-]?\d+)?)$/.test(word))
  return isLiteral && (words.length === 1 || /^[[({]/.test(text)) && /\(|\d[.e]/.test(unquoted)
}

/** Splits NAME=VALUE. The value is parsed as JSON if possible, and is otherwise kept as text. */
function assignmentIn(text: string): [name: string, value: unknown] {
  const [name = '', value = ''] = text.split(/=(.*)/s)
  if (!inTypeScript() && optionIn(name)[0] !== undefined && hasPythonKinds(value)) return [name, new PythonLiteral(value)]
  try {
    return [name, JSON.parse(value)]
  } catch {
    return [name, value]
  }
}

/** Formats a value as a literal of the caller's language. */
function literal(value: unknown): string {
  if (value === undefined) return ''
  if (value instanceof PythonLiteral) return value.text
  if ((value === null || typeof value === 'boolean') && inTypeScript()) return String(value)
  if (value === null) return 'None'
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`
  if (typeof value !== 'object') return typeof value === 'string' && PLACEHOLDER.test(value) ? value : JSON.stringify(value)
  const entries = Object.entries(value).map(([name, one]) => `${JSON.stringify(name)}: ${literal(one)}`)
  return `{${entries.join(', ')}}`
}

/** Rewrites a message that advises on the training environment's options, so that it names those of the evaluation environment. */
export function withEvalEnvAdvice(message: string): string {
  return message.replace(/(--set ["']?)env\./g, '$1evalEnv.').replace(/\benv(_k|K)wargs\b/g, keywordName('eval_env_kwargs'))
}

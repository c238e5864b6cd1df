/** The errors for a Python environment that cannot be created or used. Each message says why, and what to do. */
import { assignment, byCaller, flagsText } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { nearest } from '../../../util/nearest.ts'
import { quotedProgram } from '../../../util/shell/quoted.ts'
import { userShell } from '../../../util/shell/user-shell.ts'
import { tooManyRows } from '../../contract/options/max-rows.ts'
import { pettingZooMeant } from '../../identity/pettingzoo-names.ts'
import { gymnasiumId, namedSource } from '../../identity/source.ts'

/** The error for a Python command that could not be started. */
export function startFailure(id: string, python: string, error: Error): GrapevineError {
  if ('code' in error && error.code === 'ENOENT') return noPython(id, python, `there is no command "${python}" here`)
  const message = `${id} needs Python, but "${python}" cannot be started (${error.message}); check the command.`
  return new GrapevineError('python_missing', 'local', message, { id, python })
}

function noPython(id: string, python: string, why: string): GrapevineError {
  const remedy = `name yours with ${byCaller({ shell: '--set env.python=PATH', python: "python=PATH in the host's entry", typescript: `${assignment('env.python', 'PATH')}, or python=PATH in a host's entry` })}, or install Python 3, then gymnasium with: ${pipInstall(python, 'gymnasium')}`
  return new GrapevineError('python_missing', 'local', `${id} needs Python, but ${why}; ${remedy}`, { id, python })
}

function pipInstall(python: string, what: unknown): string {
  return `${quotedProgram(python, userShell())} -m pip install ${what}`
}

/** The exit code of the `python` and `python3` stubs that Windows provides when Python is not installed. */
const STORE_STUB_EXIT_CODE = 9009

export function slowStart(
  id: string,
  { python, startTimeoutMs }: { readonly python: string; readonly startTimeoutMs: number },
): GrapevineError {
  return new GrapevineError(
    'environment_failed',
    'local',
    `${id} was not ready after ${startTimeoutMs} ms in "${python}"; start it there by hand to see where it hangs, or raise the option startTimeoutMs (${assignment('env.startTimeoutMs', 2 * startTimeoutMs)}).`,
    { id, python, silentMs: startTimeoutMs },
  )
}

/** The error for a Python process that exited without an answer. */
export function noAnswer(id: string, python: string, { message }: Error): GrapevineError {
  if (message.startsWith(ending(STORE_STUB_EXIT_CODE, null, '')))
    return noPython(id, python, `"${python}" is only a shortcut to the Microsoft Store`)
  return new GrapevineError('environment_failed', 'local', `${id} cannot be made: "${python}" ${message}.`, { id, python })
}

/** Describes how a process ended, such as "ended with code 1 (its last output: ImportError: no numpy)". */
export function ending(status: number | null, signal: string | null, stderr: string): string {
  const last = stderr.trimEnd().split('\n').at(-1)?.trim().slice(0, 200)
  return `${signal === null ? `ended with code ${status}` : `was killed by ${signal}`}${last ? ` (its last output: ${last})` : ''}`
}

/**
 * Converts a refusal, the code and details with which the Python process says why it cannot use an environment, to an error. `words` is the
 * user's name for the environment.
 */
export function refused(words: string, python: string, refusal: unknown): GrapevineError {
  const said = (refusal ?? {}) as Readonly<Record<string, unknown>>
  const fail = (code: string, message: string, data: Readonly<Record<string, unknown>> = {}) =>
    new GrapevineError(code, 'local', message, {
      id: words,
      python,
      ...(said.reason !== undefined && { lastFault: `it ${said.reason}` }),
      ...data,
    })
  const install = (what: unknown) => `install it with: ${pipInstall(python, what)}`
  const zoo =
    NOT_FOUND.includes(String(said.code)) && namedSource(words)?.kind === 'python-id'
      ? pettingZooMeant(words, said.module === undefined)
      : null
  if (zoo !== null) return fail('unknown_environment', `${words} is not registered in "${python}": ${otherVersion(words, said.ids) ?? zoo}`)
  switch (said.code) {
    case 'package':
      return fail(
        'python_package_missing',
        `${words} needs the Python package ${said.package}, which "${python}" does not have; ${install(said.install)}`,
        { package: said.package },
      )
    case 'file':
      return fail('environment_failed', `This instance of ${words} was closed, because it ${said.reason}.`)
    case 'rule':
      return fail('rule', `The rule ${said.name} ${said.why}.`, { isFinal: true })
    case 'version':
      return fail(
        'python_package_missing',
        `${words} needs gymnasium 1.0 or later, but "${python}" has ${said.version}; upgrade it with: ${pipInstall(python, '--upgrade gymnasium')}`,
        { package: 'gymnasium' },
      )
    case 'dependency':
      return fail('python_package_missing', `${words} cannot be made because something is missing in "${python}": ${said.message}`)
    case 'module':
      return fail(
        'python_package_missing',
        `"${python}" finds no module ${said.module} from ${said.folder}; start Grapevine in the folder where it lies, name that folder in PYTHONPATH, or install its package.`,
        { module: said.module },
      )
    case 'import':
      if (said.missing === 'gym') return fail('environment_failed', `${words} ${KINDS['old gym']}.`)
      return said.missing === undefined
        ? fail('environment_failed', `${words} cannot be used because importing ${said.module} ${said.reason}; correct it.`)
        : fail(
            'python_package_missing',
            `${words} cannot be used because ${said.module} imports ${said.missing}, which "${python}" does not have; install the package that has it.`,
          )
    case 'relative':
      return fail(
        'environment_failed',
        `${words} is a part of a package, for it imports others of its files as "from . import"; register its environment in the package and name both: gym:PACKAGE:ID, from the folder that has the package.`,
      )
    case 'unknown':
      return unknown(words, python, ids(said.ids, said.module === undefined ? '' : `${said.module}:`))
    case 'several':
      return fail(
        'environment_failed',
        `${words} registers ${listed(said.names)}; name one of them, with gym:${said.module}:ID from the folder of the file.`,
      )
    case 'nothing':
      return fail(
        'environment_failed',
        `${words} has no environment: it needs a subclass of gymnasium.Env, or a function make that returns an environment.`,
      )
    case 'classes':
      return fail(
        'environment_failed',
        `${words} has several environments (${listed(said.names)}); add a function make that returns the one to learn.`,
      )
    case 'players':
      return fail('game', `${words} has ${said.players} players, and ${GAMES}; agents that act at once can be any number (a ParallelEnv).`)
    case 'sum':
      return fail('game', notZeroSum(words, said as unknown as Move))
    case 'kind':
      return fail(
        'environment_failed',
        `${words} ${KINDS[String(said.kind)] ?? `gave a ${said.type}, which is no environment of Gymnasium`}.`,
      )
    case 'vector':
      return fail('environment_failed', `${words} cannot be used as a vector environment: ${said.reason}; ${said.remedy}.`)
    case 'undeclared vector':
      return fail(
        'environment_failed',
        `${words} gave a ${said.type}, which is a vector environment; let the function take the number of environments first, and ${byCaller({ shell: 'set vector = True in the file', typescript: 'set vector = True in the file', python: 'give vector=True (a file sets vector = True itself)' })}.`,
      )
    case 'missing': {
      const missing = [said.names].flat().map(String)
      const given = flagsText({ set: missing.map((name) => `env.${name}=VALUE`) })
      const message = `${words} cannot be made without ${missing.join(' and ')}; give ${missing.length === 1 ? 'it' : 'them'} with ${given}.`
      return fail('option', message, { missing })
    }
    case 'extra':
      return fail('option', `${words} has no argument ${said.name}; leave out ${assignment(`env.${said.name}`)}.`, { extra: said.name })
    case 'make':
      return fail('environment_failed', `${words} cannot be made: it ${said.reason}.`, { making: said.reason })
    case 'begin':
      return fail('environment_failed', `${words} cannot begin an episode: its reset ${said.reason}; correct the environment.`)
    case 'rows':
      return tooManyRows(words, String(said.part), Number(said.rows), Number(said.limit))
    case 'space':
      return fail('unsupported_space', `${words} has the ${said.which} space ${said.space}, ${sizeOver(said)}${SPACES[String(said.why)]}`, {
        space: said.space,
      })
    case 'picture':
      return fail('no_picture', `${words} rendered an array of shape [${said.shape}], which is not an RGB image.`)
    default:
      return fail('environment_failed', `${words} failed in Python: ${JSON.stringify(refusal)}.`)
  }
}

const GAMES = 'games in turns must have two players whose rewards sum to zero'

/** A move whose rewards do not sum to zero. `mover` is an index into `names` and `rewards`. */
interface Move {
  readonly names: readonly string[]
  readonly rewards: readonly number[]
  readonly mover: number
  readonly ended: boolean
}

function notZeroSum(words: string, { names, rewards, mover, ended }: Move): string {
  const isPenalty = ended && rewards[mover]! < 0 && rewards[1 - mover] === 0
  const penalty = isPenalty ? ' If that is the penalty for an illegal move, give an action_mask in the observation or the info.' : ''
  const given = names.map((name, i) => `${rewards[i]} to ${name}`).join(' and ')
  return `${words} gave the rewards ${given} for one move, and ${GAMES}; give one player the negative of what the other gets.${penalty}`
}

/** The refusal codes which mean that the name was not found. */
const NOT_FOUND = ['unknown', 'module', 'import']

/** Messages for the kinds of object that `make` may return in place of a Gymnasium environment. */
const KINDS: Readonly<Record<string, string>> = {
  'old gym':
    'is an environment of the old package gym; port it: import gymnasium as gym, let reset(self, *, seed=None, options=None) return (observation, info), and let step return (observation, reward, terminated, truncated, info)',
}

/** For each reason why a space is unsupported, the explanation and the remedy. */
const SPACES: Readonly<Record<string, string>> = {
  kind: 'which has no numbers to learn from; put a wrapper around the environment that gives Box, Discrete, MultiDiscrete, MultiBinary, Dict or Tuple.',
  long: 'which is too long to learn from; put a wrapper around the environment that says the same in fewer numbers, such as coordinates.',
  large:
    'which is too large to learn from; put a wrapper around the environment that makes it smaller, such as gymnasium.wrappers.ResizeObservation.',
  outputs: 'which is too large to learn; split the action into several smaller choices, as MultiDiscrete does.',
  graph:
    'whose edges cannot be learned from; put a wrapper around the environment that gives its nodes as a table: a Sequence, or a Box with a row for each.',
  nested: 'which has a Sequence within a Sequence; give the inner rows as a Sequence of their own, beside it in a Dict.',
  images: 'whose rows hold images, and rows must be numbers; give features of each image.',
  rows: 'which is too large to learn from; give its Sequences fewer rows, or fewer columns.',
  roles:
    'and agents whose spaces differ cannot observe a Sequence; give all of them the same spaces, or use a Box with a fixed number of rows.',
  sequence: 'and only observations may be a Sequence; use Discrete to choose a row, or MultiDiscrete or Box with an action for each row.',
  empty: 'which is empty; correct the environment.',
}

function sizeOver({ size, limit }: Readonly<Record<string, unknown>>): string {
  return size === undefined ? '' : `with ${size} numbers where the limit is ${limit}, `
}

function unknown(words: string, python: string, known: readonly string[]): GrapevineError {
  const like = nearest(words, known)
  const meant = like.length === 0 ? '' : `did you mean ${like.join(' or ')}? `
  const own = gymnasiumId(words) !== null ? 'A package that registers it is named as well: gym:MODULE:ID.' : ''
  const hint = `${meant}${own}`.trim() || 'check its spelling.'
  return new GrapevineError(
    'unknown_environment',
    'local',
    `Gymnasium in "${python}" has no environment "${words.split(':').at(-1)}"; ${hint}`,
    {
      id: words,
      python,
      nearest: like,
    },
  )
}

/**
 * Looks in `known` for an id that differs from the user's name `words` at most in its prefix (such as `classic/`) and its version. Returns
 * a "did you mean" question with that id, or null.
 */
function otherVersion(words: string, known: unknown): string | null {
  const nameOf = (id: string) => id.replace(/^.*[:/]|[_-]v\d+$/g, '')
  const other = ids(known, '').findLast((id) => nameOf(id) === nameOf(words))
  return other === undefined ? null : `did you mean ${other}?`
}

/** Formats Python's ids as values of `--env`. `module` is the module that registers them followed by a colon, or empty. */
function ids(value: unknown, module: string): string[] {
  return Array.isArray(value) ? value.map((id) => `gym:${module}${id}`) : []
}

/** Joins the first NAMES_SHOWN names, and counts the rest. */
function listed(names: unknown): string {
  const all = Array.isArray(names) ? names.map(String) : []
  return all.length <= NAMES_SHOWN ? all.join(', ') : `${all.slice(0, NAMES_SHOWN).join(', ')} and ${all.length - NAMES_SHOWN} more`
}

const NAMES_SHOWN = 5

/**
 * The options of a Python environment: a few for the bridge, which runs the Python processes, and the arguments that `gymnasium.make`
 * passes to the environment.
 *
 *   makeVectorEnv('gym:ALE/Pong-v5', 8, { python: '/opt/venv/bin/python', processes: 4, obs_type: 'ram' })
 */

import type { InstanceUse } from '../../../ports/files.ts'
import { useOf } from '../../contract/options/indexed.ts'
import { FIRST_ENVIRONMENT, RESTS } from '../../contract/options/internal.ts'
import { wrongOption } from '../../contract/options/options.ts'
import { rangesOf } from '../../contract/options/ranges.ts'
import { hasTrials, withoutTrials } from '../../contract/options/trials.ts'
import { STEP_TIMEOUT_MS } from '../../host/life/limits.ts'
import type { Argument } from '../../identity/arguments/kinds.ts'
import { ATTRIBUTES_FILE } from '../../identity/attributes.ts'
import { RULE } from '../../identity/rule.ts'
import { defaultPython } from '../command.ts'
import { PROCESSES_MAX, START_TIMEOUT_MS } from '../limits.ts'

export interface BridgeOptions {
  /** The command that starts Python 3. It must never be taken from another machine. */
  readonly python: string
  /** The number of child processes that share a vector environment. At most one per environment is started. */
  readonly processes: number
  /**
   * Present only if the peer divides its environments among several threads (shards): the index of this vector's first environment among
   * all of the peer's. The seed of the vector's first reset must be the peer's seed plus the vector's first row, which is this index times
   * the number of agents.
   */
  readonly firstEnvironment?: number
  /** How long Python may take to import the environment, and to create each instance. */
  readonly startTimeoutMs: number
  /** How long one step or reset of one instance may take before the child counts as hung. */
  readonly stepTimeoutMs: number
  /**
   * If true, each instance has its own state of Python's global random generators. Environment checks and `--deterministic` set this
   * option.
   */
  readonly separateRandom: boolean
  /** The PYTHONHASHSEED of the workers, if it is not the usual one. */
  readonly hashSeed?: number
  /**
   * True with the option `trialEpisodes`, which joins several episodes into one trial for meta-RL. Each instance then keeps what its
   * `reset` draws (such as a maze's layout) for all episodes of a trial.
   */
  readonly keepsVariant: boolean
  /**
   * The file through which the values of a callback's `set_attr` reach the instances. Absent for instances that are not used for training.
   */
  readonly attributesFile?: string
  /** The user's rule, which then chooses the actions. */
  readonly rule?: string
  /** Set if an instance rests after an episode (envs/javascript/wrappers/resting.ts). */
  readonly rests?: true
  readonly use: InstanceUse
  /** Keyword arguments of the environment. */
  readonly arguments: Readonly<Record<string, Argument>>
}

/** The value of Gymnasium's `render_mode` argument that makes an environment render images. */
export const DRAWING = 'rgb_array'

/** The option name for `separateRandom`. It contains a space, so it cannot clash with a keyword argument. */
export const SEPARATE_RANDOM = 'separate random'

/** The option name for `hashSeed`. It contains a space, so it cannot clash with a keyword argument. */
export const HASH_SEED = 'hash seed'

/**
 * Separates the bridge's own options from the environment's arguments, which the environment itself accepts or rejects. Throws the error
 * `option` for an invalid value.
 */
export function readBridgeOptions(id: string, options: Readonly<Record<string, unknown>>): BridgeOptions {
  const { python = defaultPython(), processes = 1, startTimeoutMs = START_TIMEOUT_MS, stepTimeoutMs = STEP_TIMEOUT_MS, ...others } = options
  const { [RULE]: rule, [RESTS]: rests, ...rest } = others
  const { [SEPARATE_RANDOM]: separateRandom, [FIRST_ENVIRONMENT]: firstEnvironment, [HASH_SEED]: hashSeed, ...given } = withoutTrials(rest)
  if (!isCommand(python)) throw wrongOption(id, 'python', 'must be the command that starts Python 3')
  for (const name of Object.keys(rangesOf(given)))
    throw wrongOption(id, name, 'cannot be a range: an environment in Python is made once; let its reset() draw the number')
  for (const [name, value] of Object.entries(given))
    if (!isArgument(value)) throw wrongOption(id, name, 'must be text, a finite number, true, false or null, or a list or map of them')
  return {
    python,
    processes: whole(id, 'processes', processes, PROCESSES_MAX),
    ...(typeof firstEnvironment === 'number' && { firstEnvironment }),
    startTimeoutMs: whole(id, 'startTimeoutMs', startTimeoutMs, 2 ** 31 - 1),
    stepTimeoutMs: whole(id, 'stepTimeoutMs', stepTimeoutMs, 2 ** 31 - 1),
    separateRandom: separateRandom === true,
    ...(typeof hashSeed === 'number' && { hashSeed }),
    keepsVariant: hasTrials(options),
    ...(ATTRIBUTES_FILE in options && { attributesFile: String(options[ATTRIBUTES_FILE]) }),
    ...(typeof rule === 'string' && { rule }),
    ...(rests === true && { rests }),
    use: useOf(options),
    arguments: given as BridgeOptions['arguments'],
  }
}

export function isCommand(value: unknown): value is string {
  return typeof value === 'string' && value !== '' && !value.includes('\0')
}

function isArgument(value: unknown): value is Argument {
  if (Array.isArray(value)) return value.every(isArgument)
  if (value !== null && typeof value === 'object') return Object.values(value).every(isArgument)
  return value === null || ['string', 'boolean'].includes(typeof value) || (typeof value === 'number' && Number.isFinite(value))
}

function whole(id: string, name: string, value: unknown, most: number): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= most) return value
  throw wrongOption(id, name, `must be an integer from 1 to ${most}`)
}

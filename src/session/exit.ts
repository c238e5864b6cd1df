/** Exit codes, a contract with scripts: 0 done, 1 failure, 2 bad usage, 3 cannot join, 4 ended unsolved, 75 stopped by a watchdog. */

import { GrapevineError } from '../util/errors.ts'
import { ACCEPTABLE } from '../util/findings/table.ts'

export const DONE = 0
export const FAILURE = 1
export const BAD_USAGE = 2
const CANNOT_JOIN = 3
/** The exit code of a run with `--until solved` or `success=R` that reached a step or time limit before its goal. */
export const UNSOLVED = 4
const STOPPED_BY_WATCHDOG = 75

/**
 * The error codes that give BAD_USAGE. Each means that the command asks for something impossible, so the user must change the command or
 * the files that it names.
 */
const USAGE_CODES = [
  'usage',
  'malformed',
  'config',
  'unknown_environment',
  'environment_module',
  'driven',
  'program',
  'unsupported_space',
  'game',
  'python_missing',
  'python_package_missing',
  'network_module',
  'network_layer',
  'environment_id',
  'observation',
  'unknown_algorithm',
  'unknown_preset',
  'hyperparameter',
  'replay_memory',
  'too_much_memory',
  'actors',
  'action_space',
  'bad_network',
  'init_from',
  'demonstrations',
  'option',
  'opponent',
  'rule',
  'swarm_key_file',
  'allow_file',
  'scenario',
  'no_success',
  'shared_state',
  ...ACCEPTABLE,
]

/** The local error codes that give CANNOT_JOIN. Errors that are the fault of another peer or of the network give it too. */
const JOIN_CODES = ['cannot_join', 'self', 'wrong_peer', 'bad_invitation']

export function exitCodeOf(error: unknown): number {
  if (!(error instanceof GrapevineError)) return FAILURE
  if (error.code === 'out_of_memory') return STOPPED_BY_WATCHDOG
  // An environment that cannot have several instances is also a usage error, because asking for fewer fixes it.
  if (USAGE_CODES.includes(error.code) || error.data.besideOthers === true || error.data.isRefusal === true) return BAD_USAGE
  return error.fault !== 'local' || JOIN_CODES.includes(error.code) ? CANNOT_JOIN : FAILURE
}

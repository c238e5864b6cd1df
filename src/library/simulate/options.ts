/** What `simulate` takes: the flags of the command, and the options of `train` that describe a run, which `train`'s own code translates. */
import { callOf, keywordsOfTrain, PARAMETERS } from '../../session/train/request.ts'
import { settingMeant } from '../../settings/elsewhere.ts'
import type { Fault } from '../../settings/faults.ts'
import { EXTRA_ASSIGNMENTS } from '../../settings/new-run.ts'
import { resolveSimulation, SIMULATION_FLAGS, type SimulateSettings } from '../../sim/options.ts'
import { camelCase } from '../../util/advice.ts'
import { nearest } from '../../util/nearest.ts'
import type { EnvironmentLike } from '../environments.ts'
import type { Hyperparameters } from '../train/hyperparameters.ts'
import { type OwnOptions, requestOf } from '../train/options.ts'

export interface TrainingChoices<Env> extends Pick<OwnOptions, 'envKwargs'>, Hyperparameters {
  /** A class, a function, a file or an id, as for `train`. Only a file may be asynchronous. */
  readonly env?: EnvironmentLike<Env>
  /** The schedules end after so many environment steps per peer, and the simulation with that round. */
  readonly steps?: number
  /** In place of `steps`: the steps of all peers together. */
  readonly totalSteps?: number
  /** Ends the simulation after the round under way. */
  readonly signal?: AbortSignal
}

/** What a simulation has in place of an option of `train`. */
const INSTEAD: Readonly<Record<string, string>> = {
  minutes: 'give steps or rounds',
  until: 'give steps, rounds or untilReturn',
  hosts: 'give nodes',
  callback: 'give { onRound } as the second argument',
  restartEnvs: 'give strict: true to make an exception an error',
  dataDir: 'keep the result with policy.save',
  config: 'give its settings as options',
  evalEnv: 'call policy.evaluate({ env })',
  evalEnvKwargs: 'call policy.evaluate({ envKwargs })',
}

/** `choices.env` is an id, and `set` has that environment's options. Throws one GrapevineError for all problems. */
export function settingsOf(choices: object, set: readonly string[]): SimulateSettings {
  const flags = SIMULATION_FLAGS.map(camelCase)
  const keywords = ['steps', 'totalSteps', 'signal', ...keywordsOfTrain().hyperparameters, ...EXTRA_ASSIGNMENTS].map(camelCase)
  const given = Object.entries(choices).filter(([, value]) => value !== undefined)
  const among = (names: readonly string[]) => Object.fromEntries(given.filter(([name]) => names.includes(camelCase(name))))
  const known = [...flags, ...keywords]
  const faults = given.flatMap(([name]) => (known.includes(camelCase(name)) ? [] : refusal(name, [...known, 'envKwargs'])))
  const request = { ...requestOf(among(keywords)), needsEnd: false, env: '', dataDir: '', set }
  const { flags: line, steps } = callOf(request, null)
  const training = { set: line.settings.set as string[], steps, totalSteps: request.totalSteps ?? null }
  return resolveSimulation(among(flags), [...faults, ...line.faults], training)
}

function refusal(typed: string, known: readonly string[]): Fault {
  const name = camelCase(typed)
  if ([...PARAMETERS, ...keywordsOfTrain().flags].map(camelCase).includes(name))
    return { code: 'usage', message: `${typed} is an option of train() that cannot be simulated; ${INSTEAD[name] ?? 'leave it out'}` }
  const meant = settingMeant(typed, SIMULATION_FLAGS)
  const close = nearest(name, [...new Set(known)], 2).join(' or ')
  const nearby = close === '' ? 'the type SimulationChoices lists what it takes' : `did you mean ${close}?`
  return { code: 'usage', message: `simulate() has no option "${typed}"; ${meant ? `write ${meant.name}: ${meant.value}` : nearby}` }
}

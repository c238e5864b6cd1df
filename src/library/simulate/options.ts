/**
 * The options of `simulate`: the flags of `grapevine simulate`, and those options of `train` that describe a run. The latter are translated
 * by the same code as in `train`.
 */
import { callOf, keywordsOfTrain, PARAMETERS } from '../../session/train/request.ts'
import { settingMeant } from '../../settings/elsewhere.ts'
import type { Fault } from '../../settings/faults.ts'
import { EXTRA_ASSIGNMENTS } from '../../settings/new-run.ts'
import { SIMULATION_FLAGS } from '../../sim/flags.ts'
import { resolveSimulation, type SimulateSettings } from '../../sim/options.ts'
import { camelCase } from '../../util/advice.ts'
import { nearest } from '../../util/nearest.ts'
import type { EnvironmentLike, KwargsFor } from '../environments.ts'
import type { Hyperparameters } from '../train/hyperparameters.ts'
import { type OwnOptions, requestOf } from '../train/options.ts'

export interface TrainingChoices<Env, Options = never> extends Pick<OwnOptions<NoInfer<KwargsFor<Options>>>, 'envKwargs'>, Hyperparameters {
  /** A class, a function, a file or an id, as for `train`. Only a file may be asynchronous. */
  readonly env?: EnvironmentLike<Env, Options>
  /** The codes of refusals despite which the simulation runs, as for `train`. */
  readonly accept?: string | readonly string[]
  /**
   * The environment steps per peer. The hyperparameter schedules end there, and the simulation ends with the round that reaches this count.
   */
  readonly steps?: number
  /** The environment steps of all peers together, as an alternative to `steps`. */
  readonly totalSteps?: number
  /** Aborting this signal ends the simulation after the current round. */
  readonly signal?: AbortSignal
}

/** For each option of `train` that `simulate` lacks, the advice on what to use instead. */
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

/**
 * Resolves the options of `simulate` into settings. `choices.env` must be an id, and `set` has that environment's options. Throws one
 * GrapevineError for all problems.
 */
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

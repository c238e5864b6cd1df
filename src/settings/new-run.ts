/** What `start` proposes for a new run: what was given and set, over the preset of algorithm and environment. The manifest is made of it. */

import { BROADCAST_PEERS, OTHER_CONSENSUS_LEVELS } from '../average/limits.ts'
import { NO_OUTER_STEP, type OuterSettings } from '../average/outer.ts'
import { consensusLevels } from '../average/period.ts'
import { DEFAULT_ENGINE, ENGINES } from '../engines/capabilities.ts'
import { newRunOptions } from '../envs/python/tasks/atari.ts'
import { findEnvironment, makeVectorEnv, takesTurns } from '../envs/registry.ts'
import { sourceOf } from '../envs/source.ts'
import { hasTrials, TRIAL_EPISODES } from '../envs/trials/option.ts'
import { algorithmNamed, algorithmsWith, DEFAULT_ALGORITHM, FIRST_DEFAULT_ALGORITHM } from '../learn/algorithms/registry.ts'
import { DEFAULT_OPPONENT, requireOpponent } from '../learn/evaluate/opponents.ts'
import { requireRolloutFits } from '../learn/footprint.ts'
import { gameFaults } from '../learn/games-support.ts'
import { hyperparameterFaults, hyperparameterRules } from '../learn/hyperparameters.ts'
import { hyperparameterMeant } from '../learn/other-names.ts'
import { defaultAlgorithm, hasPreset, preset } from '../learn/presets.ts'
import { sharingFault } from '../learn/sharing-support.ts'
import { hasMemory, planTask, type Task, type TaskChoices } from '../learn/task-plan.ts'
import { presetSubject, TRIAL_MEMORY_UNITS, trialPreset } from '../learn/trial-plan.ts'
import { type SharingMode, shareOf } from '../peer/sharing/mode.ts'
import type { Horizon, HyperValue } from '../ports/learner-settings.ts'
import type { ProgramSpec } from '../ports/program.ts'
import type { MomentsPolicy } from '../ports/replica.ts'
import type { SearchSpace } from '../ports/search-space.ts'
import { assignedName, assignment, byCaller, flag, spelled } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import type { RateRule } from '../wire/manifest.ts'
import { type Assigned, assignedBetween, ENVIRONMENT_PREFIX, environmentOptions, OWN_ASSIGNMENTS, wholeAssignment } from './assignments.ts'
import { type Faults, hint } from './faults.ts'
import type { GivenSettings } from './flags.ts'
import { chosenHorizon, horizonAtEnd } from './horizon.ts'
import { overPreset, startingInTime } from './hyperparameters.ts'
import { SHARING_PERIOD_TIMES } from './limits.ts'
import { memoryFaults } from './memory-choice.ts'
import { TASK_ASSIGNMENTS } from './readers.ts'
import { chosenSpace, withoutAveraging } from './search/choice.ts'
import { givenSharing, isAutoByDefault, type RoundsRequest, roundsRequest } from './sharing-request.ts'
import { taskChoices } from './task-choices.ts'

/** How the peers of a new run average, and what it is called. */
interface AveragingChoice {
  readonly strategy: string
  /** Peers that it is created for; absent: nobody said. */
  readonly expect?: number
  readonly codec: string
  readonly robust: string
  /** null: the strategy's own. */
  readonly partner: string | null
  /** Of the strategy `server`: the peer that all others exchange with; null: the creator. */
  readonly server: string | null
  readonly period: number
  /** Relative consensus distance that peers keep by changing their periods; null: the period stays. */
  readonly periodTarget: number | null
  /** How the learning rate rises with the number of peers; null: not at all. */
  readonly rate: RateRule | null
  /** How many times smaller rollouts and batches get at most as the swarm grows; absent: they stay. */
  readonly shrink?: number | undefined
  readonly outer: OuterSettings
  /** Whether rounds with a common start were `asked` for, or come by `default` where they suit the run; absent: it has none. */
  readonly rounds?: RoundsRequest
  /** What a mix does to the optimiser's moments: nothing when absent. */
  readonly moments?: MomentsPolicy
  readonly seed: number
  readonly name: string
}

/** What `start` chooses for a new run; everything else comes from the preset of the algorithm and environment. */
export interface NewRun extends Task, AveragingChoice, Horizon {
  readonly sharing: SharingMode
  /** Of a game: whom its returns are against; absent: the default. */
  readonly opponent?: string
  /** What its peers vary in place of averaging; absent: nothing. */
  readonly search?: SearchSpace
  /** Present until `auto` has chosen `sharing`. `asked`: by the flag, not by default. `ifPooled`: what else changes if rollouts are pooled. */
  readonly undecided?: { readonly asked: boolean; readonly ifPooled: Pick<AveragingChoice, 'shrink'> }
}

/** The same for a run that programs of the users' train. */
export interface NewProgramRun extends AveragingChoice {
  readonly program: ProgramSpec
}

/** Twice the rate is what eight peers bear with most algorithms. */
const DEFAULT_RATE_CAP = 2

/** Beyond these no swarm has been measured: a larger number is a mistyped one. */
const MAX_RATE_PEERS = 1_000
const MAX_RATE_CAP = 64
/** Smaller ones than that leave nothing of a rollout. */
const MAX_SHRINK = 64
/** How many times shorter the rollouts of a program get at most: as those of our own PPO. */
const PROGRAM_SHRINK = 8

/** What helped a little in measurements at a period of 20 updates; 0.9 often broke them. */
const DEFAULT_OUTER_MOMENTUM = 0.5

export const DEFAULT_ENVIRONMENT = 'CartPole-v1'

/** With `--deterministic` the same command gives the same run, so the seed cannot be drawn. */
const DETERMINISTIC_SEED = 1

/** Partner rules that `broadcast` does not have. */
const RULES_OF_PAIRS: readonly string[] = ['random', 'matching', 'exponential', 'groups']

/** What `--set` takes beside hyper-parameters: `horizonSteps` of the run, and what is this peer's own. */
const RATE_ASSIGNMENTS = ['rateRule', 'rateFrom', 'rateCap']
const AVERAGING_ASSIGNMENTS = ['outerLearningRate', 'outerMomentum', 'consensusTarget', ...RATE_ASSIGNMENTS]
export const EXTRA_ASSIGNMENTS = [
  'horizonSteps',
  'horizonCounts',
  'shrink',
  'opponent',
  TRIAL_EPISODES,
  ...AVERAGING_ASSIGNMENTS,
  ...TASK_ASSIGNMENTS,
  ...OWN_ASSIGNMENTS,
]

export function proposeRun(asked: GivenSettings, set: Assigned, randomSeed: number, faults: Faults): { readonly newRun: NewRun } {
  const { given, assigned } = asked.search ? withoutAveraging(asked, set, faults) : { given: asked, assigned: set }
  const environment = given.env ?? DEFAULT_ENVIRONMENT
  const own = Object.fromEntries(
    Object.entries(assigned).filter(([name]) => !EXTRA_ASSIGNMENTS.includes(name) && !name.startsWith(ENVIRONMENT_PREFIX)),
  )
  const options = newRunOptions(environment, environmentOptions(assigned, sourceOf(environment).inPython))
  const faultsBefore = faults.count
  if (!faults.has('env')) checkOptions(environment, options, faults)
  const isMade = !faults.has('env') && faults.count === faultsBefore
  const subject = presetSubject(environment, options)
  const game = isMade && faults.try(() => takesTurns(environment, options)) === true
  const algorithm = given.algo ?? (game ? DEFAULT_ALGORITHM : algorithmFor(subject, own))
  // Without knowing the algorithm nothing can be said of its hyper-parameters.
  const isValid = !faults.has('algo') && checkHyperparameters(algorithm, own, faults)
  if (
    given.until?.kind === 'solved' &&
    given.threshold === undefined &&
    !faults.has('env') &&
    findEnvironment(environment, options).threshold === null
  ) {
    faults.add(
      'usage',
      `${flag('until', 'solved')} needs ${flag('threshold')}: no mean return counts as solved for ${environment} by itself.`,
    )
  }
  if (given.until?.kind === 'success' && !faults.has('env') && sourceOf(environment).kind === 'builtin')
    faults.add(
      'no_success',
      `${flag('until', 'success')} needs is_success in the info of an episode, and ${environment} has none; use ${flag('until', 'solved')}.`,
    )
  const opponent = String(assigned.opponent ?? DEFAULT_OPPONENT)
  if ('opponent' in assigned && !faults.has('env'))
    faults.try(() =>
      requireOpponent(
        { id: environment, options, opponent },
        `, and a policy file goes with ${byCaller({ shell: 'grapevine eval --opponent', python: 'policy.evaluate(opponent=)' })}`,
      ),
    )
  const sharing = givenSharing(given)
  const usual = faults.has('env') || faults.has('algo') ? undefined : faults.try(() => preset(algorithm, subject, given.preset, game))
  const trials = hasTrials(options)
  const base = usual === undefined || !trials ? usual : isMade ? faults.try(() => trialPreset(usual, environment, options)) : undefined
  const definition = algorithmNamed(algorithm)
  const isUntuned = base !== undefined && !hasPreset(algorithm, subject, given.preset)
  const end = horizonAtEnd(given)
  const hyperparameters = overPreset(algorithm, startingInTime(base?.hyperparameters ?? {}, isUntuned ? end?.horizonSteps : undefined), own)
  if (sharing.kind !== 'none' && base !== undefined) {
    const fault = sharingFault(algorithm, hyperparameters, shareOf(sharing))
    if (fault !== null) faults.add('usage', fault)
  }
  const choices = { ...(trials ? { memory: TRIAL_MEMORY_UNITS } : {}), ...taskChoices(assigned, faults) }
  const unsupported = game ? gameChoiceFaults(algorithm, choices, given) : memoryFaults(algorithm, choices, given, trials)
  for (const fault of unsupported) faults.add('usage', fault)
  const task: Task = {
    ...{ environment, environmentOptions: options, algorithm },
    ...(given.preset === undefined ? {} : { preset: given.preset }),
    ...choices,
    hyperparameters,
    given: Object.keys(own),
  }
  if (base !== undefined && isValid) faults.try(() => requireRolloutFits({ id: algorithm, hyperparameters }))
  if (definition.needsWasm && (!ENGINES[given.engine ?? DEFAULT_ENGINE].critics || given.network !== undefined)) {
    faults.add(
      'usage',
      `${algorithm} needs ${flag('engine', 'wasm')} and built-in layers; leave ${flag('engine')} and ${flag('network')} out, or use ${DEFAULT_ALGORITHM}.`,
    )
  }
  // Whether choices, and the algorithm, suit the task shows when it is made, which is tried here where that starts nothing.
  const canTry = base !== undefined && !sourceOf(environment).inPython && !((game || trials) && unsupported.length > 0)
  if ((Object.keys(choices).length > 0 || definition.actions !== 'any') && canTry) faults.try(() => planTask(task))
  const search = given.search && isValid ? chosenSpace(algorithm, hyperparameters, given.search, EXTRA_ASSIGNMENTS, faults) : undefined
  // A task that nobody tuned has no horizon of its own, and a search spreads its selections over the steps that it has.
  const implied = isUntuned || search !== undefined ? end : undefined
  const horizon = chosenHorizon(implied ?? { horizonSteps: base?.horizonSteps ?? 1 }, assigned, search !== undefined, faults)
  const averaging = averagingChoice(given, assigned, randomSeed, faults, {
    strategy: base?.swarm?.strategy ?? 'auto',
    period: (base?.period ?? 1) * (sharing.kind === 'none' ? 1 : SHARING_PERIOD_TIMES),
    target: consensusLevels(algorithm).target,
    // Peers that pool rollouts all make the updates of one.
    rate: sharing.kind === 'pooled' ? null : (base?.swarm?.rate ?? null),
    name: environment,
  })
  const rounds = roundsRequest(given, assigned, definition, faults)
  // Released peers can join a run whose creator asked for nothing that they do not know. In rounds with a common start, r sizes the rollouts.
  const shrink = (given.expect ?? 1) > 1 && sharing.kind !== 'pooled' && rounds.rounds === undefined ? base?.swarm?.shrink : undefined
  return {
    newRun: {
      ...task,
      ...averaging,
      ...rounds,
      ...shrinkOf(algorithm, assigned, shrink ?? 1, faults),
      ...horizon,
      sharing,
      ...(opponent === DEFAULT_OPPONENT ? {} : { opponent }),
      ...(search === undefined ? {} : { search }),
      ...(given['share-experience'] === 'auto'
        ? {
            undecided: {
              asked: true,
              ifPooled: 'shrink' in assigned ? {} : shrinkOf(algorithm, assigned, base?.swarm?.shrink ?? 1, faults),
            },
          }
        : {}),
      ...(base !== undefined && isAutoByDefault(task, given) ? { undecided: { asked: false, ifPooled: {} } } : {}),
    },
  }
}

/**
 * The algorithm where none is named. Release 3afa0c7 took A2C for every environment, so hyperparameters that A2C takes and the default algorithm does
 * not, such as `optimiser`, still mean A2C.
 */
function algorithmFor(environment: string, hyperparameters: Assigned): string {
  const usual = defaultAlgorithm(environment)
  const takesAll = (algorithm: string) => hyperparameterFaults(algorithm, hyperparameters).length === 0
  return !takesAll(usual) && takesAll(FIRST_DEFAULT_ALGORITHM) ? FIRST_DEFAULT_ALGORITHM : usual
}

/** What was chosen for a game in turns and cannot play one, a sentence each. */
function gameChoiceFaults(algorithm: string, choices: TaskChoices, { actors }: GivenSettings): readonly string[] {
  const { wrappers = [], frameStack = 1 } = choices
  const ids = [...wrappers.map(({ id }) => id), ...(frameStack > 1 ? ['frameStack'] : [])]
  return [
    ...gameFaults({ algorithm, wrappers: ids, recurrent: hasMemory(choices) }),
    ...(typeof actors === 'number' && actors > 0
      ? [
          `Actor threads (${flag('actors')}) cannot play games in turns; leave it out, and the environments get threads where that pays (${flag('cores')}).`,
        ]
      : []),
  ]
}

/** A run of the user's program: nothing of a learner of ours can be chosen. */
export function proposeProgramRun(
  program: ProgramSpec,
  given: GivenSettings,
  assigned: Assigned,
  randomSeed: number,
  faults: Faults,
): { readonly program: NewProgramRun } {
  for (const name of ['env', 'algo', 'preset', 'moments', 'share-experience', 'init-from'] as const)
    if (name in given)
      faults.add('usage', `${flag(name)} is for the built-in learners, and your training loop trains this run; leave it out.`)
  if (given.search)
    faults.add('usage', `${flag('search')} is for the built-in learners, and your training loop trains this run; leave it out.`)
  for (const name of Object.keys(assigned).filter((name) => !['shrink', ...AVERAGING_ASSIGNMENTS, ...OWN_ASSIGNMENTS].includes(name)))
    faults.add('usage', `${assignedName(`"${name}"`)} is for the built-in learners; set it in your training loop.`)
  const defaults = {
    strategy: 'auto',
    period: 1,
    target: OTHER_CONSENSUS_LEVELS.target,
    rate: { rule: 'sqrt', from: 1, cap: DEFAULT_RATE_CAP },
    name: program.task,
  } as const
  const shrink = wholeAssignment('shrink', assigned, 1, MAX_SHRINK, faults) ?? PROGRAM_SHRINK
  // Whether a loop can take part in them shows when it runs.
  const rounds = roundsRequest(given, assigned, { id: program.task, changes: 'differ' }, faults)
  return {
    program: { ...averagingChoice(given, assigned, randomSeed, faults, defaults), ...rounds, ...(shrink > 1 ? { shrink } : {}), program },
  }
}

/** What the run has where nothing else is given. `target`: of --period auto. */
interface AveragingDefaults extends Pick<AveragingChoice, 'strategy' | 'period' | 'rate' | 'name'> {
  readonly target: number
}

function averagingChoice(
  given: GivenSettings,
  assigned: Assigned,
  randomSeed: number,
  faults: Faults,
  defaults: AveragingDefaults,
): AveragingChoice {
  const outerRate = assignedBetween('outerLearningRate', assigned, 0.01, 2, faults)
  const outerMomentum = assignedBetween('outerMomentum', assigned, 0, 0.99, faults)
  const target = assignedBetween('consensusTarget', assigned, 0.001, 1, faults)
  for (const name of ['outerLearningRate', 'outerMomentum'])
    if (name in assigned && given.outer !== 'nesterov') faults.add('usage', `${assignedName(name)} needs ${flag('outer', 'nesterov')}`)
  if ('consensusTarget' in assigned && given.period !== 'auto')
    faults.add('usage', `${assignedName('consensusTarget')} needs ${flag('period', 'auto')}`)
  return {
    // What suits few peers may not suit as many.
    strategy: given.strategy ?? ((given.expect ?? 0) > BROADCAST_PEERS ? 'auto' : (strategyNeeded(given) ?? defaults.strategy)),
    ...(given.expect === undefined ? {} : { expect: given.expect }),
    codec: given.codec ?? 'f32',
    robust: given.robust ?? 'clip',
    partner: given.partner ?? null,
    server: given.server ?? null,
    period: typeof given.period === 'number' ? given.period : defaults.period,
    periodTarget: given.period === 'auto' ? (target ?? defaults.target) : null,
    rate: rateRule(assigned, defaults.rate, faults),
    outer: given.outer === 'nesterov' ? { learningRate: outerRate ?? 1, momentum: outerMomentum ?? DEFAULT_OUTER_MOMENTUM } : NO_OUTER_STEP,
    ...(given.moments === undefined || given.moments === 'local' ? {} : { moments: given.moments }),
    seed: given.seed ?? (given.deterministic === true ? DETERMINISTIC_SEED : randomSeed),
    name: given.name ?? defaults.name,
  }
}

/** The strategy that a given partner or robust rule needs, whatever the size of the model; null: none in particular. */
function strategyNeeded({ partner, robust }: GivenSettings): string | null {
  if (partner === 'all' || robust === 'median' || robust === 'trimmed') return 'broadcast'
  return partner !== undefined && RULES_OF_PAIRS.includes(partner) ? 'pairwise' : null
}

/** The preset's, changed by --set; `rateRule=none` takes it away, and the numbers alone begin one. */
function rateRule(assigned: Assigned, preset: RateRule | null, faults: Faults): RateRule | null {
  const from = assignedBetween('rateFrom', assigned, 1, MAX_RATE_PEERS, faults)
  const cap = assignedBetween('rateCap', assigned, 1, MAX_RATE_CAP, faults)
  const rule = assigned.rateRule ?? (preset === null && from === undefined && cap === undefined ? 'none' : 'sqrt')
  if (rule !== 'sqrt' && rule !== 'none')
    faults.add('usage', `${assignedName('rateRule')} must be sqrt or none, not ${JSON.stringify(rule)}`)
  if (rule === 'none' && (from ?? cap) !== undefined)
    faults.add('usage', `${assignedName('rateFrom and rateCap')} make no sense with rateRule=none`)
  if (rule !== 'sqrt') return null
  return { rule, from: from ?? preset?.from ?? 1, cap: cap ?? preset?.cap ?? DEFAULT_RATE_CAP }
}

function shrinkOf(algorithm: string, assigned: Assigned, preset: number, faults: Faults): Pick<AveragingChoice, 'shrink'> {
  const shrink = wholeAssignment('shrink', assigned, 1, MAX_SHRINK, faults) ?? preset
  if (shrink > 1 && !algorithmNamed(algorithm).shrinks)
    faults.add(
      'usage',
      `${assignedName('shrink')} is for ${listed(algorithmsWith(({ shrinks }) => shrinks))}; ${algorithm} learns from short rollouts anyway`,
    )
  return shrink > 1 ? { shrink } : {}
}

/** By making one, where that starts nothing or trials have to play it anyway. */
function checkOptions(environment: string, options: Readonly<Record<string, unknown>>, faults: Faults): void {
  const { inPython, kind } = sourceOf(environment)
  if (hasTrials(options) && kind === 'program') {
    faults.add(
      'usage',
      `Trials (${assignment('trialEpisodes')}) need an environment that Grapevine resets, and agents are driven by your program; leave them out.`,
    )
    return
  }
  if (Object.keys(options).length === 0 || (inPython && !hasTrials(options))) return
  faults.try(() => makeVectorEnv(environment, 1, options).close())
}

/** Whether all of them are valid. */
function checkHyperparameters(algorithm: string, own: Readonly<Record<string, HyperValue>>, faults: Faults): boolean {
  const before = faults.count
  const names = [...Object.keys(hyperparameterRules(algorithm)), ...EXTRA_ASSIGNMENTS]
  for (const [name, value] of Object.entries(own)) {
    if (names.includes(name))
      for (const message of hyperparameterFaults(algorithm, { [name]: value })) faults.add('hyperparameter', message)
    else {
      const meant = hyperparameterMeant(name)
      const like = meant !== null && names.includes(meant) ? meant : name
      faults.add(
        'hyperparameter',
        `${assignedName(`"${name}"`)} is not a hyperparameter of ${algorithm}; ${hint(spelled(like), names.map(spelled))}`,
      )
    }
  }
  return faults.count === before
}

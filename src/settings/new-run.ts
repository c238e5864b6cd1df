/**
 * Proposes a new run for `start`: the user's flags and `--set` values, applied over the preset for the algorithm and environment. The run's
 * manifest, which holds the settings that all peers share, is built from the proposal.
 */

import { OTHER_CONSENSUS_LEVELS } from '../average/limits.ts'
import { consensusLevels } from '../average/period.ts'
import { againstChanges } from '../cooperation/choose.ts'
import type { TaskTimes } from '../cooperation/types.ts'
import { DEFAULT_ENGINE, ENGINES } from '../engines/capabilities.ts'
import { MAX_ROWS, MAX_ROWS_OPTION } from '../envs/contract/options/max-rows.ts'
import { hasTrials, TRIAL_EPISODES } from '../envs/contract/options/trials.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { isAtari, newRunOptions } from '../envs/python/tasks/atari.ts'
import { findEnvironment, takesTurns } from '../envs/registry.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import type { Preset } from '../learn/algorithms/definition.ts'
import { ALGORITHM_OF_HEAD, algorithmNamed, algorithmsWith, DEFAULT_ALGORITHM } from '../learn/algorithms/registry.ts'
import type { AlgorithmReason } from '../learn/defaults/algorithm.ts'
import { entryPreset } from '../learn/defaults/entry.ts'
import { startingInTime } from '../learn/defaults/first-update.ts'
import { networkFor } from '../learn/evaluate/more-rows.ts'
import { DEFAULT_OPPONENT, requireOpponent } from '../learn/evaluate/opponents.ts'
import { requireRolloutFits } from '../learn/footprint.ts'
import { gameFaults } from '../learn/games-support.ts'
import { overPreset } from '../learn/hyperparameters.ts'
import { forHindsight, hasPreset, preset } from '../learn/presets.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { sharingFault } from '../learn/sharing-support.ts'
import { hasMemory, type Task, type TaskChoices } from '../learn/task.ts'
import { planTask } from '../learn/task-plan.ts'
import { presetSubject, TRIAL_MEMORY_UNITS, trialPreset } from '../learn/trial-plan.ts'
import type { Horizon } from '../ports/learner-settings.ts'
import type { ProgramSpec } from '../ports/program.ts'
import { assignedName, assignment, byCaller, flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { chooseAlgorithm } from './algorithm-choice.ts'
import type { Asked } from './asked.ts'
import { type Assigned, ENVIRONMENT_PREFIX, environmentOptions, OWN_ASSIGNMENTS } from './assignments.ts'
import { type AveragingChoice, averagingChoice, DEFAULT_RATE_CAP, withoutDefaults } from './averaging.ts'
import { withoutPooling } from './cooperation.ts'
import { Faults } from './faults.ts'
import { RUN_FLAGS } from './flag-table.ts'
import type { GivenSettings } from './flags.ts'
import { withHindsight } from './hindsight-choice.ts'
import { chosenHorizon, endsWithRun, horizonAtEnd, horizonOfRun } from './horizon.ts'
import { checkEffects, checkHyperparameters } from './hyperparameter-faults.ts'
import { underOurNames, yieldingTo } from './hyperparameters.ts'
import { SHARING_PERIOD_TIMES } from './limits.ts'
import { memoryFaults } from './memory-choice.ts'
import { withPresetForBudget } from './preset-choice.ts'
import { TASK_ASSIGNMENTS } from './readers.ts'
import { entryFlags, isLeftToPlan, startsFromSb3 } from './sb3/entry.ts'
import { readEnvWrappers } from './sb3/env-wrappers.ts'
import { chosenSpace } from './search/choice.ts'
import { taskChoices } from './task-choices.ts'

/** What `start` chooses for a new run; everything else comes from the preset of the algorithm and environment. */
export interface NewRun extends Omit<Task, 'horizonSteps' | 'cooperation'>, AveragingChoice, Horizon {
  /** The user's input, kept so that alternatives.ts can propose other runs from it. */
  readonly asked: Asked
  readonly reason: AlgorithmReason
  /**
   * True if the preset adapts its sizes to the environment and the step budget. The hyperparameters that the user did not give are then
   * final only after `planTask`.
   */
  readonly adapts?: true
  /** In a game, the opponent against which returns are measured. Absent for the default opponent. */
  readonly opponent?: string
  /** Why a goal-conditioned environment gets no hindsight replay, as a sentence. */
  readonly hindsightWarning?: string
  /**
   * Timings of the task on this machine, such as the duration of an environment step. Null if the timing failed, and absent if the task was
   * not timed.
   */
  readonly times?: TaskTimes | null
}

/** A proposed run that the user's training loop trains. */
export interface NewProgramRun extends AveragingChoice {
  readonly program: ProgramSpec
}

/**
 * The default `shrink` for a custom training loop: the largest factor by which its rollouts get shorter as more peers join. The built-in
 * PPO uses the same factor.
 */
const PROGRAM_SHRINK = 8

export const DEFAULT_ENVIRONMENT = RUN_FLAGS.env.default

/** The names that `--set` accepts besides hyperparameters: other settings of the run, and local ones. */
const RATE_ASSIGNMENTS = ['rateRule', 'rateFrom', 'rateCap']
const AVERAGING_ASSIGNMENTS = ['outerLearningRate', 'outerMomentum', 'consensusTarget', ...RATE_ASSIGNMENTS]
export const EXTRA_ASSIGNMENTS = [
  'horizonSteps',
  'horizonCounts',
  'horizonSeconds',
  'horizonOpen',
  'n_timesteps',
  'shrink',
  'opponent',
  'hindsight',
  TRIAL_EPISODES,
  MAX_ROWS,
  ...AVERAGING_ASSIGNMENTS,
  ...TASK_ASSIGNMENTS,
  ...OWN_ASSIGNMENTS,
]

export function proposeRun(asked: Asked, randomSeed: number, faults: Faults): { readonly newRun: NewRun } {
  const { sets } = asked
  const given = entryFlags(asked.given, sets)
  const environment = given.env ?? DEFAULT_ENVIRONMENT
  const options = newRunOptions(environment, environmentOptions(Object.assign({}, ...sets), sourceOf(environment).inPython))
  const propose = (into: Faults, forGoals?: string) => proposeFor(asked, { given, environment, options, randomSeed, forGoals }, into)
  const ofPolicy = faults.count === 0 ? forSettingsOfPolicy(asked, { given, environment, options, randomSeed }) : undefined
  const newRun = ofPolicy ?? withHindsight({ given, sets }, faults, propose, environment, options)
  const isTie = environment === DEFAULT_ENVIRONMENT && (newRun.reason === 'best_result' || given.algo === DEFAULT_ALGORITHM)
  if (!isTie || asked.isSimulated || faults.count > 0) return { newRun }
  if (given.algo !== undefined) return { newRun: { ...newRun, reason: 'best_result' } }
  // On the default environment, PPO and A2C are equally good. PPO is preferred because its peers can gossip parameter changes. If the
  // settings rule that out, or PPO refuses them, they were written for A2C, which is then kept.
  const refused = new Faults([])
  const rival = proposeFor(asked, { given: { ...given, algo: DEFAULT_ALGORITHM }, environment, options, randomSeed }, refused)
  const wins = refused.count === 0 && againstChanges(rival.cooperation, rival.strategy, rival.partner ?? 'all').length === 0
  return { newRun: wins ? { ...rival, reason: 'best_result' } : newRun }
}

/**
 * The policy of `--init-from` selects its own algorithm, but is read only after the settings are validated. So if the default algorithm
 * refuses the settings and an off-policy algorithm accepts them, this returns a run of that algorithm. Otherwise it returns undefined.
 */
function forSettingsOfPolicy(asked: Asked, proposal: Proposal): NewRun | undefined {
  const { given, environment, options } = proposal
  if (given['init-from'] === undefined || given.algo !== undefined) return undefined
  const accepted = (flags: GivenSettings): NewRun | undefined => {
    const refused = new Faults([])
    const propose = (into: Faults, forGoals?: string): NewRun => proposeFor(asked, { ...proposal, given: flags, forGoals }, into)
    const run = withHindsight({ given: flags, sets: asked.sets }, refused, propose, environment, options)
    return refused.count === 0 ? run : undefined
  }
  if (accepted(given)) return undefined
  const [run] = Object.values(ALGORITHM_OF_HEAD).flatMap((algo) => accepted({ ...given, algo }) ?? [])
  return run?.reason === 'goals' ? run : run && { ...run, reason: 'policy' }
}

interface Proposal {
  readonly given: GivenSettings
  readonly environment: string
  readonly options: Task['environmentOptions']
  readonly randomSeed: number
  /** The algorithm to use with hindsight replay, or undefined for a run without it. */
  readonly forGoals?: string | undefined
}

function proposeFor(asked: Asked, { given: typed, environment, options, randomSeed, forGoals }: Proposal, faults: Faults): NewRun {
  const { sets } = asked
  const hindsight = forGoals !== undefined
  const faultsBefore = faults.count
  if (!faults.has('env')) checkOptions(environment, options, faults)
  const isMade = !faults.has('env') && faults.count === faultsBefore
  const subject = presetSubject(environment, options)
  const game = isMade && faults.try(() => takesTurns(environment, options)) === true
  const { algorithm, reason } = hindsight
    ? { algorithm: forGoals, reason: 'goals' as const }
    : chooseAlgorithm(faults.has('env') ? '' : subject, typed, sets.map(hyperparametersIn), game)
  const isEntry = !faults.has('algo') && startsFromSb3(asked, algorithm)
  const budgeted = isEntry || faults.has('algo') ? typed : withPresetForBudget(typed, Object.assign({}, ...sets), algorithm, subject)
  const given = withoutPooling(budgeted, algorithm)
  const usual =
    faults.has('env') || faults.has('algo')
      ? undefined
      : faults.try(() =>
          isEntry ? entryPreset(algorithm) : forHindsight(algorithm, preset(algorithm, subject, given.preset, game), hindsight),
        )
  const assigned: Assigned = faults.has('algo')
    ? Object.assign({}, ...sets)
    : underOurNames(algorithm, sets, faults, usual?.hyperparameters, asked.origin)
  const own = { ...hyperparametersIn(assigned), ...(hindsight && { hindsight }) }
  // Hyperparameters can only be checked against a known algorithm.
  const isValid = !faults.has('algo') && checkHyperparameters(algorithm, own, EXTRA_ASSIGNMENTS, faults)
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
  if (!faults.has('env') && readEnvWrappers(assigned.env_wrapper ?? null).isAtari && !isAtari(environment, options))
    faults.add(
      'usage',
      `AtariWrapper in ${assignedName('env_wrapper')} is for an Atari game that is given by its id and keeps Grapevine's preprocessing, such as gym:ALE/Pong-v5; for ${environment}, leave it out.`,
    )
  const opponent = String(assigned.opponent ?? DEFAULT_OPPONENT)
  if ('opponent' in assigned && !faults.has('env'))
    faults.try(() =>
      requireOpponent(
        { id: environment, options, opponent },
        `, and a policy file goes with ${byCaller({ shell: 'grapevine eval --opponent', python: 'policy.evaluate(opponent=)', typescript: 'policy.evaluate({ opponent })' })}`,
      ),
    )
  const share = typeof given['share-experience'] === 'number' && !given.search ? given['share-experience'] : 0
  const trials = hasTrials(options)
  const base = usual === undefined || !trials ? usual : isMade ? faults.try(() => trialPreset(usual, environment, options)) : undefined
  const definition = algorithmNamed(algorithm)
  const isUntuned = base !== undefined && !hasPreset(algorithm, subject, given.preset)
  const end = horizonAtEnd(given.until, assigned)
  const hyperparameters = overPreset(
    algorithm,
    startingInTime(yieldingTo(algorithm, own, base?.hyperparameters ?? {}), isUntuned ? end?.horizonSteps : undefined),
    own,
  )
  if (isValid) checkEffects(algorithm, own, hyperparameters, base?.hyperparameters ?? {}, faults)
  if (share > 0 && base !== undefined) {
    const fault = sharingFault(algorithm, hyperparameters, share)
    if (fault !== null) faults.add('usage', fault)
  }
  const chosen = taskChoices(assigned, faults)
  // A network that `--dry-run` printed is sized for that run's `maxRows` (the most rows of a Sequence observation), so resize it in case
  // the user has changed that value.
  const resized = isMade && chosen.network && faults.try(() => ({ network: networkFor(chosen.network!, options) }))
  const choices = { ...(trials ? { memory: TRIAL_MEMORY_UNITS } : {}), ...chosen, ...resized }
  const unsupported = game ? gameChoiceFaults(algorithm, choices, given) : memoryFaults(algorithm, choices, given, trials)
  for (const fault of unsupported) faults.add('usage', fault)
  const task: Task = {
    environment,
    environmentOptions: options,
    algorithm,
    ...(given.preset === undefined ? {} : { preset: given.preset }),
    ...(isEntry && { isEntry }),
    ...(!ENGINES[given.engine ?? DEFAULT_ENGINE].tables && { lacksTables: true }),
    ...(given.demonstrations !== undefined && { isCloned: true }),
    ...choices,
    hyperparameters,
    given: Object.keys({ ...(isEntry && usual?.hyperparameters), ...own }).filter((name) => !(isEntry && isLeftToPlan(name, sets))),
  }
  const shortest = base?.adapts ? { ...hyperparameters, rolloutLength: 1, ...own } : hyperparameters
  if (base !== undefined && isValid) faults.try(() => requireRolloutFits({ id: algorithm, hyperparameters: shortest }))
  if (definition.needsWasm && (!ENGINES[given.engine ?? DEFAULT_ENGINE].critics || given.network !== undefined)) {
    faults.add(
      'usage',
      `${algorithm} needs ${flag('engine', 'wasm')} and built-in layers; leave ${flag('engine')} and ${flag('network')} out, or use ${DEFAULT_ALGORITHM}.`,
    )
  }
  // Creating the environment shows whether the chosen network, wrappers and algorithm suit it. This check is skipped if it would start
  // Python.
  const canTry = base !== undefined && !sourceOf(environment).inPython && !((game || trials) && unsupported.length > 0)
  if ((Object.keys(choices).length > 0 || definition.actions !== 'any') && canTry) faults.try(() => planTask(task))
  const searched = isValid && given.search
  // The schedules end with the run if the user's settings tie them to it, if the task has no tuned preset with its own horizon, or in a
  // hyperparameter search, which spreads its selections (where worse candidates copy better ones) over the run's steps.
  const isScheduled =
    sets.some(endsWithRun) || Object.entries(own).some(([name, value]) => value !== null && definition.hyperparameters[name]?.endsWithRun)
  const horizonSteps = base?.horizonSteps ?? 1
  const ofRun = isUntuned || searched || isScheduled ? horizonOfRun(given, assigned, horizonSteps) : { horizonSteps }
  // A schedule that the user describes, such as lin_3e-4, needs an end, so it uses the preset's horizon if the run has no limit.
  const horizon = chosenHorizon(isScheduled && ofRun.horizonOpen ? { horizonSteps } : ofRun, assigned, given, faults)
  const centre = searched && isUntuned ? searchCentre({ ...task, ...horizon }, base, faults) : hyperparameters
  const search = searched ? chosenSpace(algorithm, centre, searched, EXTRA_ASSIGNMENTS, faults) : undefined
  const averaging = averagingChoice(given, assigned, task, randomSeed, faults, {
    strategy: base?.swarm?.strategy ?? 'auto',
    period: given['usual-period'] ?? (base?.period ?? 1) * (share === 0 ? 1 : SHARING_PERIOD_TIMES),
    target: consensusLevels(algorithm).target,
    // Peers that share all their transitions each make the same updates as one learner, so their learning rate is not scaled.
    rate: sharesAll(share) || given['usual-period'] !== undefined ? null : (base?.swarm?.rate ?? null),
    shrink: 1,
    name: environment,
  })
  if (averaging.shrink !== undefined && !definition.shrinks)
    faults.add(
      'usage',
      `${assignedName('shrink')} is for ${listed(algorithmsWith(({ shrinks }) => shrinks))}; ${algorithm} learns from short rollouts anyway`,
    )
  return {
    ...task,
    asked,
    reason,
    ...(base?.adapts && { adapts: true }),
    ...averaging,
    ...('shrink' in assigned ? {} : { presetShrink: base?.swarm?.shrink }),
    ...horizon,
    ...(opponent === DEFAULT_OPPONENT ? {} : { opponent }),
    ...(search === undefined ? {} : { search }),
  }
}

/**
 * The values on which the default search ranges are centred. Without a tuned preset, continuous actions get an entropy coefficient of 0 by
 * default. A 0 in that case is replaced by the general preset's value, so that the search range does not widen to include 0.
 */
function searchCentre(task: Task, general: Preset, faults: Faults): Assigned {
  const planned = (one: Task) => (faults.count > 0 ? undefined : faults.try(() => planTask(one).hyperparameters))
  const values = ((general.adapts || task.hyperparameters.hindsight === true) && planned(task)) || task.hyperparameters
  if (values.entropyCoefficient !== 0) return values
  const hyperparameters = { ...values, entropyCoefficient: overPreset(task.algorithm, general.hyperparameters, {}).entropyCoefficient! }
  return planned({ ...task, hyperparameters, given: [] })?.entropyCoefficient === 0 ? hyperparameters : values
}

export function hyperparametersIn(set: Assigned): Assigned {
  return Object.fromEntries(
    Object.entries(set).filter(([name]) => !EXTRA_ASSIGNMENTS.includes(name) && !name.startsWith(ENVIRONMENT_PREFIX)),
  )
}

/** One sentence for each setting that cannot be used in a turn-based game. */
function gameChoiceFaults(algorithm: string, choices: TaskChoices, { actors }: GivenSettings): readonly string[] {
  const { wrappers = [], frameStack = 1, actionHistory = 0 } = choices
  const ids = [
    ...wrappers.map(({ id }) => id),
    ...(frameStack === 1 ? [] : ['frameStack']),
    ...(actionHistory > 0 ? ['actionHistory'] : []),
  ]
  return [
    ...gameFaults({ algorithm, wrappers: ids, recurrent: hasMemory(choices) }),
    ...(typeof actors === 'number' && actors > 0
      ? [
          `Actor threads (${flag('actors')}) cannot play games in turns; leave it out, and the environments get threads where that pays (${flag('cores')}).`,
        ]
      : []),
  ]
}

/** Proposes a run that the user's training loop trains. Settings of the built-in learners are faults. */
export function proposeProgramRun(
  program: ProgramSpec,
  given: GivenSettings,
  assigned: Assigned,
  randomSeed: number,
  faults: Faults,
): { readonly program: NewProgramRun } {
  for (const name of ['env', 'algo', 'preset', 'moments', 'share-experience', 'init-from', 'demonstrations'] as const)
    if (name in withoutDefaults(given, { 'share-experience': 'auto' }))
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
    shrink: PROGRAM_SHRINK,
    name: program.task,
  } as const
  return { program: { ...averagingChoice(given, assigned, null, randomSeed, faults, defaults), program } }
}

/** Validates the environment's options by creating it, unless that would start Python only for this check. */
function checkOptions(environment: string, options: Readonly<Record<string, unknown>>, faults: Faults): void {
  const { inPython, kind } = sourceOf(environment)
  if (hasTrials(options) && kind === 'program') {
    faults.add(
      'usage',
      `Trials (${assignment('trialEpisodes')}) need an environment that Grapevine resets, and agents are driven by your program; leave them out.`,
    )
    return
  }
  if (MAX_ROWS_OPTION in options && kind === 'program') {
    faults.add('usage', `Agents state "${MAX_ROWS}" beside their spaces; leave ${assignment(MAX_ROWS)} out.`)
    return
  }
  if (Object.keys(options).length === 0 || (inPython && !hasTrials(options))) return
  faults.try(() => describedVector(environment, options))
}

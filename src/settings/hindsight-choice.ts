/**
 * Decides whether a new run uses hindsight experience replay (HER), and with which algorithm. HER is used wherever possible, unless
 * `hindsight` is false. If a goal-conditioned environment cannot use HER, that is an error if the user asked for HER. Otherwise it is only
 * a warning, because the run can still learn without HER.
 */

import { hasTrials } from '../envs/contract/options/trials.ts'
import { goalsOf } from '../envs/registry.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { algorithmsWith } from '../learn/algorithms/registry.ts'
import { stacksGoals } from '../learn/defaults/history.ts'
import { normalisationOf } from '../learn/defaults/normalisers.ts'
import { CLASSIC_PRESET, hasBoundedActions } from '../learn/presets.ts'
import type { Task } from '../learn/task.ts'
import { planTask } from '../learn/task-plan.ts'
import { assignedName, assignment } from '../util/advice.ts'
import type { Asked } from './asked.ts'
import { Faults } from './faults.ts'
import { HER_BUFFER } from './sb3/conversions.ts'

/** Proposes the run that the user's settings describe. It uses hindsight replay if `hindsightAlgorithm` is given. */
type Propose<Run = Task> = (faults: Faults, hindsightAlgorithm?: string) => Run

export function withHindsight<Run extends Task>(
  asked: Asked,
  faults: Faults,
  propose: Propose<Run>,
  id: string,
  options: Task['environmentOptions'],
): Run & { readonly hindsightWarning?: string } {
  const hindsight = givenHindsight(asked)
  if (hindsight !== undefined && typeof hindsight !== 'boolean')
    faults.add('hyperparameter', `${assignedName('hindsight')} must be true or false, not ${JSON.stringify(hindsight)}.`)
  const isWanted = hindsight === true || (hindsight === undefined && asked.given.preset !== CLASSIC_PRESET)
  if (!isWanted || faults.has('env') || faults.has('algo')) return propose(faults)
  // An environment that cannot be created is reported by `propose`.
  const outcome = new Faults([]).try(() => attempt(asked, propose, id, options))
  if (outcome === undefined || (outcome === null && hindsight !== true)) return propose(faults)
  const { algorithm, obstacle } = outcome ?? { obstacle: NO_GOALS }
  if (obstacle === null) return propose(faults, algorithm)
  // If the user asked for hindsight replay, or the settings are invalid without it too, report the faults of the hindsight algorithm, which
  // are more useful.
  if (algorithm !== undefined && (hindsight === true || !isAccepted(propose))) return propose(faults, algorithm)
  if (hindsight === true) faults.add('hindsight', obstacleText('not possible', obstacle))
  return { ...propose(faults), hindsightWarning: obstacleText('off', obstacle) }
}

export function obstacleText(outcome: 'off' | 'not possible', obstacle: string): string {
  return `Hindsight replay is ${outcome}: ${obstacle}. Change that, or give ${assignment('hindsight', false)} to train without it.`
}

/** The user's setting for hindsight replay, under Grapevine's name or Stable-Baselines3's. Undefined if the user gave neither. */
export function givenHindsight({ sets }: Pick<Asked, 'sets'>): unknown {
  return sets.map((set) => (set.replay_buffer_class === HER_BUFFER ? true : set.hindsight)).findLast((value) => value !== undefined)
}

const NO_GOALS = 'it needs a single agent, achieved_goal and desired_goal in a Dict observation, and the method compute_reward'

/**
 * Checks whether hindsight replay is possible. Returns null if the environment has no goals. In the result, `algorithm` is set if there is
 * no obstacle, or if the obstacle is that this algorithm refuses the settings.
 */
function attempt(
  { given }: Asked,
  propose: Propose,
  id: string,
  options: Task['environmentOptions'],
): { readonly algorithm?: string; readonly obstacle: string | null } | null {
  const goals = goalsOf(id, options)
  if (goals === undefined) return null
  if (goals.fault !== null) return { obstacle: goals.fault }
  if (hasTrials(options)) return { obstacle: `it does not work with ${assignedName('trialEpisodes')}` }
  const { actionSpace } = describedVector(id, options)
  const kind = hasBoundedActions(actionSpace) ? 'bounded' : actionSpace.kind
  const [algorithm] = algorithmsWith(({ hyperparameters, actions }) => 'hindsight' in hyperparameters && actions === kind)
  if (algorithm === undefined) return { obstacle: 'it needs Discrete actions, or continuous ones with finite bounds' }
  if ((given.algo ?? algorithm) !== algorithm) return { obstacle: `it needs ${algorithm} here, and ${given.algo} was chosen` }
  if (given.network !== undefined && given.algo === undefined)
    return { obstacle: `it needs ${algorithm} here, which is not chosen for a custom model unless you name it` }
  if (!isAccepted(propose, algorithm))
    return { algorithm, obstacle: `it needs ${algorithm} here, which does not accept the given settings` }
  const obstacle = wrapperObstacle(propose(new Faults([]), algorithm))
  return obstacle === null ? { algorithm, obstacle } : { obstacle }
}

function isAccepted(propose: Propose, algorithm?: string): boolean {
  const faults = new Faults([])
  propose(faults, algorithm)
  return faults.count === 0
}

/**
 * Describes a wrapper that rules out hindsight replay, or returns null. The replay buffer must hold goals and rewards as the environment
 * gave them.
 */
export function wrapperObstacle(run: Task): string | null {
  const inner = describedVector(run.environment, run.environmentOptions)
  const [space, { wrappers }] = [inner.observationSpace, planTask(run)]
  const changing = wrappers.find(
    ({ id, options }) =>
      id === 'clipRewards' ||
      (id === 'normaliseRewards' && !options.deferred) ||
      (id === 'normaliseObservations' && normalisationOf(run.algorithm, run.hyperparameters) !== 'deferred') ||
      ((id === 'grid' || id === 'image') && /goal$/i.test(space.parts?.[Number(options.part)]?.name ?? '')) ||
      (id === 'frameStack' && stacksGoals(wrappers, inner)),
  )
  return changing === undefined ? null : `the wrapper ${changing.id} changes goals or rewards before they are stored`
}

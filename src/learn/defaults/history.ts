/** Plans the history that a new run's policy sees: the frames of each part of the observation, and its last actions. */
import { goalLayout } from '../../envs/contract/goals.ts'
import { axesOf, isActorCamera, isCamera, isNameOf, partNames, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../../envs/contract/types.ts'
import { boundsWithin, type Reach } from '../../envs/wrappers/actions.ts'
import { stackedWidth } from '../../envs/wrappers/stacking.ts'
import { framesOfParts, stackedRuns } from '../../envs/wrappers/time.ts'
import { type WrapperUse, wrapVector } from '../../envs/wrappers/wrap.ts'
import { assignedName } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import type { NetworkPlan } from '../networks/networks.ts'
import type { Task } from '../task.ts'
import { needsFrames } from './images.ts'
import { boundedActions, hasSquashedDefaults, squashedReach } from './useful-range.ts'

/** The frames of a camera by default, and of a part that the user names without a number. */
export const USUAL_FRAMES = 4

export const OF_ACTIONS = ['boundAction', 'rescaleAction', 'clipAction']

const isStack = ({ id }: WrapperUse): boolean => id === 'frameStack'
const isLastAction = ({ id }: WrapperUse): boolean => id === 'lastAction'

/** The number of actions that a policy with these wrappers sees. */
export function actionsIn(wrappers: readonly WrapperUse[]): number {
  return wrappers.some(isLastAction) ? Number(wrappers.find(isStack)?.options.actions ?? 1) : 0
}

/**
 * Whether the run gets an action history as long as the hidden delay that the rehearsal finds. SAC's one-step targets cannot bridge such a
 * delay. Without one, the policy stays a function of its observation.
 */
export function followsDelay(task: Task): boolean {
  return hasSquashedDefaults(task) && [task.actionHistory, task.wrappers, task.network].every((choice) => choice === undefined)
}

/** The most frames that any part of the observation has under these wrappers. */
export function mostFramesIn(wrappers: readonly WrapperUse[]): number {
  const { frames = USUAL_FRAMES, parts } = wrappers.find(isStack)?.options ?? { frames: 1 }
  return parts === undefined ? Number(frames) : Math.max(1, ...Object.values<number>(Object(parts)))
}

/**
 * Returns `wrappers` with the history that the user chose. A stack that the user has listed, or that is inherited from a policy, stays as it
 * is unless the user chose another. Throws `usage` for the name of a part that the actor does not read.
 */
export function withHistory(wrappers: readonly WrapperUse[], task: Task, inner: VectorEnvironment): readonly WrapperUse[] {
  const { frameStack: chosen, source, network } = task
  const stack = wrappers.find(isStack)
  const usual = source && !task.wrappers ? actionsIn(source.wrappers) : followsDelay(task) ? (task.survey?.delay ?? 0) : 0
  const actions = task.actionHistory ?? (actionsIn(wrappers) || usual)
  const isSettled = stack === undefined || [source?.wrappers, task.wrappers].some((list) => list?.includes(stack))
  const isKept = isSettled && (chosen === undefined || (chosen === mostFramesIn(wrappers) && !stack?.options.parts))
  if (isKept && actions === 0 && actionsIn(wrappers) === 0) return wrappers
  const space = unstackedSpace(wrappers, inner)
  const hasAction = actions === 0 || wrappers.some(isLastAction)
  const stacking = (frames: readonly number[]) =>
    withStack(hasAction ? wrappers : [...wrappers, lastActionFor(wrappers, task, inner)], inner, frames, actions)
  if (isKept) return stacking(framesIn(wrappers, space))
  if (typeof chosen === 'object') return stacking(namedFrames(space, chosen))
  const frames = chosen ?? mostFramesIn(wrappers)
  // A given network may have inputs only for stacked images beside unstacked vectors.
  const isForImages = network?.input[0] === stackedWidth(stackedRuns(space, { frames }))
  return stacking(isForImages ? framesOfParts(space, { frames }) : suitedFrames(space, frames, task, !chosen))
}

/** The frames that `wrappers` keep of each part of `space`. */
export function framesIn(wrappers: readonly WrapperUse[], space: BoxSpace): readonly number[] {
  return framesOfParts(space, wrappers.find(isStack)?.options ?? { frames: 1 })
}

/** A torso that begins with convolutions reads a single image. Beside the last actions, they become the layers of the image's part. */
export function besideActions(plan: NetworkPlan, { parts }: BoxSpace): NetworkPlan {
  const seeing = parts?.at(-1)?.isAction ? plan.torso.findLastIndex(({ kind }) => kind === 'conv') + 1 : 0
  return seeing === 0 ? plan : { ...plan, pictures: plan.torso.slice(0, seeing), torso: plan.torso.slice(seeing) }
}

/** The observation as it reaches the history of `wrappers`. */
export function unstackedSpace(wrappers: readonly WrapperUse[], inner: VectorEnvironment): BoxSpace {
  const reshaping = wrappers.filter(({ id }) => id !== 'frameStack' && id !== 'lastAction' && !OF_ACTIONS.includes(id))
  return wrapVector(inner, reshaping).observationSpace
}

/**
 * The frames of each part in a stack of `frames` that names no parts. Beside a camera, such a stack leaves out tables and the goals that
 * hindsight replay rewrites. A stack that `isDefault` also leaves out the images that the environment has stacked.
 */
export function suitedFrames(
  space: BoxSpace,
  frames: number,
  { hyperparameters }: Pick<Task, 'hyperparameters'>,
  isDefault: boolean,
): readonly number[] {
  const { parts } = space
  if (parts === undefined) return [frames]
  const hasCamera = parts.some(isActorCamera)
  const goals = hyperparameters.hindsight === true ? goalParts(space) : []
  return parts.map((part, i) => {
    const isStacked = isDefault && isCamera(part) && !needsFrames({ ...space, parts: [part] }, [])
    const isUnsuited = part.table || part.isSequence || part.isCopy || goals.includes(i) || isStacked
    return part.isCriticOnly || (hasCamera && isUnsuited) ? 1 : frames
  })
}

/** The indices of the achieved and the desired goal among the parts. */
function goalParts(space: BoxSpace): number[] {
  const layout = goalLayout(space)
  return spansOf(space).flatMap(({ from }, i) => (from === layout?.achieved || from === layout?.desired ? i : []))
}

export function stacksGoals(wrappers: readonly WrapperUse[], inner: VectorEnvironment): boolean {
  const { parts } = wrapVector(inner, wrappers).observationSpace
  return goalParts(inner.observationSpace).some((i) => parts?.[i]?.frames !== undefined)
}

/** Whether the `chosen` stack would cover a Box of rows and columns, which is then no table. Beside an image, only its name stacks it. */
export function stacksRows(space: BoxSpace, chosen: NonNullable<Task['frameStack']>): boolean {
  if (typeof chosen === 'number') return chosen > 1 && !space.parts?.some(isActorCamera)
  const isNamed = (part: string): boolean => Object.entries(chosen).some(([name, frames]) => frames > 1 && isNameOf(name, part))
  return partNames(space).some((part, i) => axesOf(space, i).length === 2 && isNamed(part))
}

function namedFrames(space: BoxSpace, named: Readonly<Record<string, number>>): readonly number[] {
  const all = partNames(space)
  const read = all.filter((_, i) => !space.parts?.[i]?.isCriticOnly && !space.parts?.[i]?.isCopy)
  const unknown = Object.keys(named).find((name) => !read.some((part) => isNameOf(name, part)))
  if (unknown !== undefined)
    throw usageError(
      `${assignedName('frameStack')} names "${unknown}", and the actor reads no such part of the observation; its parts are ${read.join(', ')}.`,
    )
  // The longest name decides, so that `robot.arm` can differ from the rest of `robot`.
  const names = Object.keys(named).sort((one, other) => other.length - one.length)
  return all.map((part) => (read.includes(part) ? (named[names.find((name) => isNameOf(name, part)) ?? ''] ?? 1) : 1))
}

/**
 * Returns `wrappers` with a history of `frames` for each part of the observation, and of the last `actions` actions. Unless `actions` is 0,
 * `wrappers` must include lastAction.
 */
export function withStack(
  wrappers: readonly WrapperUse[],
  inner: VectorEnvironment,
  frames: readonly number[],
  actions: number,
): readonly WrapperUse[] {
  const space = unstackedSpace(wrappers, inner)
  const most = Math.max(...frames)
  const stacked = partNames(space).flatMap((name, i) => (frames[i]! > 1 ? [[name, frames[i]!] as const] : []))
  const isPlain = [frames, framesOfParts(space, { frames: most })].every((each) => each.every((count) => count === most))
  const options = { ...(isPlain ? { frames: most } : { parts: Object.fromEntries(stacked) }), ...(actions > 1 && { actions }) }
  const stack = most > 1 || actions > 1 ? [{ id: 'frameStack', options }] : []
  const others = wrappers.filter((wrapper) => !isStack(wrapper) && !isLastAction(wrapper))
  if (actions > 0) {
    const acting = others.filter(({ id }) => OF_ACTIONS.includes(id))
    return [...others.filter((wrapper) => !acting.includes(wrapper)), wrappers.find(isLastAction)!, ...stack, ...acting]
  }
  // A stack keeps its place, but must follow the wrapper `grid`, which reshapes a single frame.
  const place = wrappers.filter((wrapper) => !isLastAction(wrapper)).findIndex(isStack)
  return others.toSpliced(place < 0 ? others.length : Math.max(place, others.findLastIndex(({ id }) => id === 'grid') + 1), 0, ...stack)
}

/**
 * The last actions are scaled to the range in which the policy explores. The wrapper's options state that range, so the policy's inputs
 * keep their meaning if the environment's bounds change later.
 */
function lastActionFor(wrappers: readonly WrapperUse[], task: Task, inner: VectorEnvironment): WrapperUse {
  const reach = wrappers.find(({ id }) => id === 'rescaleAction')?.options.reach as Reach | undefined
  const bounds = boundsWithin(boundedActions(wrappers, inner), reach ?? squashedReach(task))
  return { id: 'lastAction', options: bounds.length > 0 ? { bounds } : {} }
}

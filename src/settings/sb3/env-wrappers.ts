/**
 * Translates rl-zoo3's `env_wrapper` and `vec_env_wrapper`. Settings never load code, so a class name is only looked up in the tables of
 * the wrappers that have an equivalent here.
 */
import * as z from 'zod'
import { readKeywords } from '../../envs/identity/arguments/literals.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'

export interface Equivalent {
  /** The wrappers, innermost first. */
  readonly wrappers?: readonly WrapperUse[]
  readonly frameStack?: number
  /** If set, the environment must be an Atari game with Grapevine's preprocessing. */
  readonly isAtari?: true
}

const whole = z.int().min(1)
const share = z.number().min(0).max(1)
const wrapper = (id: string, options: WrapperUse['options']): Equivalent => ({ wrappers: [{ id, options }] })
const usually = (value: string | number | boolean) => z.literal(value).optional()

/** The schema for a wrapper whose effect Grapevine always has, so it needs no equivalent. */
const ALWAYS = z.strictObject({}).transform((): Equivalent => ({}))

/** For each wrapper class, the keyword arguments that are accepted and their equivalent in Grapevine. */
const CLASSES: Readonly<Record<string, z.ZodType<Equivalent>>> = {
  AtariWrapper: z
    .strictObject({
      ...{ noop_max: usually(30), frame_skip: usually(4), screen_size: usually(84) },
      ...{ terminal_on_life_loss: usually(true), clip_reward: usually(true), action_repeat_probability: usually(0) },
    })
    .transform((): Equivalent => ({ isAtari: true })),
  TimeLimit: z.strictObject({ max_episode_steps: whole }).transform((given) => wrapper('timeLimit', { steps: given.max_episode_steps })),
  RescaleAction: z
    .strictObject({ min_action: z.number(), max_action: z.number() })
    .transform((given) => wrapper('rescaleAction', { low: given.min_action, high: given.max_action })),
  ClipReward: z
    .strictObject({ min_reward: z.number(), max_reward: z.number().positive() })
    .refine((given) => given.min_reward === -given.max_reward)
    .transform((given) => wrapper('clipRewards', { limit: given.max_reward })),
  StickyAction: z
    .strictObject({ repeat_action_probability: share })
    .transform((given) => wrapper('stickyActions', { probability: given.repeat_action_probability })),
  StickyActionEnv: z
    .strictObject({ action_repeat_probability: share })
    .transform((given) => wrapper('stickyActions', { probability: given.action_repeat_probability })),
  FrameStackObservation: z
    .strictObject({ stack_size: whole, padding_type: usually('reset') })
    .transform((given) => ({ frameStack: given.stack_size })),
  VecFrameStack: z.strictObject({ n_stack: whole }).transform((given) => ({ frameStack: given.n_stack })),
  ClipAction: ALWAYS,
  FlattenObservation: ALWAYS,
  Monitor: ALWAYS,
  VecMonitor: ALWAYS,
  RecordEpisodeStatistics: ALWAYS,
}

export const WRAPPER_CLASSES = Object.keys(CLASSES)

/** Matches only classes of Gymnasium, Gym and Stable-Baselines3. A class with the same name in another package could do anything. */
const KNOWN_CLASS = /^(?:gymnasium|gym|stable_baselines3)\.(?:\w+\.)*(\w+)$/

/**
 * Reads a class path, a map from class paths to keyword arguments, or a list of these. In the result, `lacking` lists the classes that have
 * no equivalent with the given arguments.
 */
export function readEnvWrappers(value: HyperValue): Equivalent & { readonly lacking: readonly string[] } {
  const read = value === null ? [] : readKeywords(String(value))
  const uses = [read]
    .flat()
    .flatMap((use): [string, unknown][] => (typeof use === 'object' && use !== null ? Object.entries(use) : [[String(use), {}]]))
  let all: Equivalent = {}
  const lacking: string[] = []
  for (const [path, keywords] of uses) {
    const name = KNOWN_CLASS.exec(path)?.[1] ?? ''
    const one = Object.hasOwn(CLASSES, name) ? CLASSES[name]!.safeParse(keywords ?? {}).data : undefined
    const isRepeated = one?.frameStack !== undefined && all.frameStack !== undefined
    if (one === undefined || isRepeated) lacking.push(WRAPPER_CLASSES.includes(name) ? `${path} with these arguments` : path)
    else all = { ...all, ...one, wrappers: [...(all.wrappers ?? []), ...(one.wrappers ?? [])] }
  }
  return { ...all, lacking }
}

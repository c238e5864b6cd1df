/**
 * The environment contract: Gymnasium's, in TypeScript, plus a vector form that writes into the caller's arrays, so that a step need not
 * allocate. An observation is a row-major Float32Array. A discrete action is a number, and a continuous one a Float32Array. In the vector
 * form, a row is one environment or one of its agents, and n is the number of rows.
 */
import type { Offsets, Origin } from '../../ports/files.ts'
import type { Goals } from '../../ports/goals.ts'
import type { StepCost } from '../../ports/machine.ts'
import type { Role, StoredSpaces } from '../../ports/policy.ts'
import type { Random } from '../../ports/random.ts'
import type { Glimpse } from './content-types.ts'
import type { NumberOption } from './options/options.ts'
import type { Picture } from './picture.ts'
import type { FileSource } from './used-files.ts'

/** An array of numbers. The bounds are per element and row-major; an infinite bound means unbounded. */
export interface BoxSpace {
  readonly kind: 'box'
  readonly shape: readonly number[]
  readonly low: Float32Array
  readonly high: Float32Array
  /**
   * The parts of a flattened observation, in order. Set if the observation has several parts (as a Dict does), or is an image or a table of
   * rows. Otherwise the observation is one vector.
   */
  readonly parts?: readonly ObservationPart[]
  /** For an observation without parts: the shape that the environment gives it, if that differs from `shape`. */
  readonly axes?: readonly number[]
  /**
   * Set if agents whose own spaces differ share this observation space. Each entry says which parts of this space and of the action space
   * one role uses. A role is a group of agents with the same spaces (javascript/adapting/padding.ts).
   */
  readonly roles?: readonly Role[]
}

export interface ObservationPart {
  /** The environment's name for the part. Names in nested spaces are joined by dots, such as `robot.arm`. */
  readonly name: string
  readonly kind: 'vector' | 'picture'
  /** [n] for a vector, and [height, width, channels] for an image, even if the environment gives it channels-first. */
  readonly shape: readonly number[]
  /** For a vector: the shape that the environment gives it, if that differs from `shape`. */
  readonly axes?: readonly number[]
  /** Set for an image that the environment gives as [channels, height, width]. */
  readonly channelsFirst?: true
  /** Set for a part, such as a board, that the wrapper `grid` reshaped into an image for convolutions. */
  readonly isGrid?: true
  /**
   * Set for a vector that holds a Sequence space as a table, with one row per element, padded with rows of zeros. `axes` is then [the most
   * rows, the values of a row + 1]. The last column is 1 in a real row and 0 in padding, and the real rows come first.
   */
  readonly isSequence?: true
  /** For a Sequence whose rows are dictionaries or tuples: the name of each column but the last, such as `size` or `position[1]`. */
  readonly columns?: readonly string[]
  /**
   * Set by the wrapper `table` for a vector whose `axes` are [rows, columns]. Says whether the observation normaliser keeps statistics for
   * each column or for each element. A Sequence is a table even without that wrapper, and has statistics for each column.
   */
  readonly table?: 'byColumn' | 'byElement'
  /** Set for the flat copy of a table that the wrapper `copyPart` has added. */
  readonly isCopy?: true
  /** Set by the wrapper `criticOnly` for a part that only the critics read. A wrapper that reshapes or copies the part keeps this mark. */
  readonly isCriticOnly?: true
  /** Set for the part that the wrapper `lastAction` has added. It is the last part, and no normaliser changes it. */
  readonly isAction?: true
  /** Set by the wrapper that has scaled an image, so that a buffer can store the values that the environment gave. */
  readonly scaling?: ImageScaling
  /** Set by the wrapper `image`: the number of frames that the environment itself has stacked, or 1. */
  readonly ownFrames?: number
  /** Set by the wrapper `frameStack`: the last axis holds this many frames, oldest first. An episode begins with its first frame repeated. */
  readonly frames?: number
}

/**
 * A scaled value is `Math.fround((raw - offset) * factor)`. Both lists have one number for each channel of a frame, or a single number for
 * all channels.
 */
export interface ImageScaling {
  readonly offsets: readonly number[]
  readonly factors: readonly number[]
  /** Set by the wrapper `image`, whose values are those of `scaledPixel` (wrappers/image-scale.ts) with these fills. */
  readonly fills?: readonly number[]
}

/**
 * An action space with several discrete components and any continuous ones. An action is a row of floats: first one integer from 0 per
 * entry of `choices`, which gives that component's number of options, then one number per pair of bounds.
 */
export interface CompositeSpace extends Ordering {
  readonly kind: 'composite'
  readonly choices: readonly number[]
  readonly low: Float32Array
  readonly high: Float32Array
}

export interface Ordering {
  /**
   * For each discrete component, whether its values are ordered quantities, as in Gymnasium's integer Box, instead of categories. Absent if
   * no component is ordered.
   */
  readonly ordered?: readonly boolean[]
}

/** An action space: discrete, continuous, or a composite of both. Observation spaces are always boxes. */
export type Space = ({ readonly kind: 'discrete'; readonly n: number } & Ordering) | BoxSpace | CompositeSpace

/** How an episode begins. */
export interface ResetOptions {
  /** Seeds the environment's random stream. Without a seed, the stream continues. */
  readonly seed?: number
  /**
   * A seed for the noise of the steps. With the option `trialEpisodes` (meta-RL), several consecutive episodes get the same `seed`, and
   * only this seed differs between them.
   */
  readonly stepSeed?: number
  readonly options?: Readonly<Record<string, unknown>>
}

/** The result of a step, as in Gymnasium: `terminated` means that the task itself ended, and `truncated` that a time limit did. */
export interface StepResult {
  readonly observation: Float32Array
  readonly reward: number
  readonly terminated: boolean
  readonly truncated: boolean
  readonly info: Readonly<Record<string, unknown>>
  /**
   * Each agent's own result. Set if there are several agents, or one agent with lives, as in Atari. `reward` is then the sum over the
   * agents, and `terminated` and `truncated` mean that the episode is over for all agents.
   */
  readonly team?: AgentSteps
  /** For a goal-conditioned environment: the info, encoded for `computeRewards` (javascript/adapting/goal-infos.ts). */
  readonly goalInfo?: string | undefined
  /** The task's own reward, if wrappers inside the environment have scaled `reward` for learning. */
  readonly taskReward?: number | undefined
}

/** The result of one step for each agent of one environment. Every array has one entry per agent, and flags are 0 or 1. */
export interface AgentSteps {
  readonly rewards: Float32Array
  /** Whether this step ended the agent's own episode. Always 0 for an absent agent. */
  readonly terminated: Uint8Array
  readonly truncated: Uint8Array
  /** 1 if the agent had not entered yet or had left, so that its action was not used. */
  readonly absent: Uint8Array
  /** 1 if the agent takes part in the next step. */
  readonly present: Uint8Array
}

/** What `reset` returns. */
export interface ResetResult {
  readonly observation: Float32Array
  readonly info: Readonly<Record<string, unknown>>
  /** With several agents: which of them take part in the first step. */
  readonly team?: Pick<AgentSteps, 'present'>
}

/**
 * The result of `ComputeRewards`: for each of n goal pairs, the outcome of a step that ends in the achieved goal, given the desired goal.
 */
export interface GoalRewards {
  readonly rewards: Float32Array
  /** Whether each pair ends the episode. Null if the environment does not say. */
  readonly terminated: Uint8Array | null
  /** Whether `set_attr` has changed the instance since the instance last computed rewards. */
  readonly hasNewAttributes?: boolean
}

/**
 * Computes rewards for hindsight replay. `pairs` [n, 2, g] holds an achieved and a desired goal per pair, flattened as in observations.
 * `infos` has the `goalInfo` of each pair's step in UTF-8. The environment must have been reset. Throws `hindsight`.
 */
export type ComputeRewards = (pairs: Float32Array, infos: readonly Uint8Array[]) => GoalRewards

/**
 * One environment. `reset` must be called first, and again after an episode has ended; built-in and Python environments otherwise throw
 * `episode_over`. If some discrete actions are not allowed, the info of `reset` and `step` has `actionMask`, laid out like a row of
 * ActionMasks.
 */
export interface Environment {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /**
   * The number of agents (default 1). With several, observations, actions and masks hold one row per agent, and the info of `step` has
   * `rewards`, with one per agent.
   */
  readonly agents?: number
  /**
   * 2 for a turn-based zero-sum game of two players (default 1). The info of `reset` and `step` then has `player`, 0 or 1: the player to
   * move, whose view the observation and the mask are. A step's reward is that of the player who moved; the other player gets its negative.
   */
  readonly players?: 1 | 2
  reset(options?: ResetOptions): ResetResult
  step(action: number | Float32Array): StepResult
  saveState?(): Uint8Array
  restoreState?(bytes: Uint8Array): void
  /** Present only in a goal-conditioned environment. */
  readonly computeRewards?: ComputeRewards | undefined
  /** Renders the current state. `rasterise` turns the result into RGB pixels. */
  render?(): Picture
  close(): void
  /** Present only if the instance lives in another thread, where its calls can be started in advance. */
  readonly ahead?: Ahead | undefined
}

/**
 * Starts a call of an instance in another thread and returns at once, like `step_async` in Stable-Baselines3, so that several asynchronous
 * instances run concurrently. The caller must next call the instance's method of the same name, which waits for the result.
 */
export interface Ahead<Action = number | Float32Array> {
  /**
   * An instance in another thread may be created lazily. `create` starts creating the instance, and `created` waits until that is done and
   * throws if it failed.
   */
  create(): void
  created(): void
  reset(options: ResetOptions): void
  step(action: Action): void
  close(): void
  /** Sends the started calls to the other thread now. Otherwise they are sent together when the first result is needed. */
  send(): void
  /** Whether all started calls of this environment's instances have finished. */
  haveSettled(): boolean
}

/** Buffers of one vector step; n = rows, d = floats of one observation. */
export interface VectorBuffers {
  /**
   * [n, d] The next observations. A row whose episode ended already holds the first observation of the next episode (same-step autoreset).
   */
  readonly observations: Float32Array
  /** [n] */
  readonly rewards: Float32Array
  /** [n], 0 or 1 */
  readonly terminated: Uint8Array
  /** [n], 0 or 1 */
  readonly truncated: Uint8Array
  /** [n, d]: the last observation of an episode that ended in this step; other rows are left as they were. */
  readonly finalObservations: Float32Array
}

/**
 * Action masks [n, m], with 1 for an allowed action and 0 for a forbidden one. A row concatenates the flags of all discrete components, and
 * each component allows at least one value.
 */
export interface ActionMasks {
  /** The masks for the observations that `reset`, `step` or `restart` wrote last. */
  readonly observations: Uint8Array
  /** The masks for the final observations of the last step. Rows whose episode continued are left unchanged. */
  readonly finalObservations: Uint8Array
}

/**
 * The player to move in each two-player game: [n], 0 or 1. A row is one game, seen by the player to move. A step's reward is that of the
 * player who moved, whom `observations` named before the step. Either player may begin, and may move several times in a row.
 */
export interface Movers {
  /** The player to move in the observations that `reset`, `step` or `restart` wrote last. */
  readonly observations: Uint8Array
  /** The player whose view the final observation is, for games that the last step truncated. Other rows are undefined. */
  readonly finalObservations: Uint8Array
}

/**
 * The per-agent flags of a vector step: [n], 0 or 1, with `agents` adjacent rows per environment. A row's `terminated` and `truncated` are
 * that agent's own. An absent agent's step is flagged terminated, so that no value, trace, stacked frame or recurrent state carries across
 * that step, and nothing is learned from it. A single-agent environment has these flags in two cases. In a game with lives, a lost life
 * terminates the row, but the episode is not `over`. In a vector environment that cannot reset single rows, a row is absent between its
 * episodes.
 */
export interface TeamStep {
  readonly agents: number
  /** 1 if the agent had not entered yet, or had left. */
  readonly absent: Uint8Array
  /** 1 in all rows of an environment whose episode ended in this step. */
  readonly over: Uint8Array
}

/** The `TeamStep` flags of the last step, and which agents are present now. */
export interface TeamRows extends TeamStep {
  /**
   * 1 if the agent has an observation among those that `reset`, `step` or `restart` wrote last. If 0, the row is all zeros and its action
   * will not be used.
   */
  readonly present: Uint8Array
}

/**
 * Steps the workers of a vector environment independently, so that one slow step or reset does not delay the others. A lane is the adjacent
 * rows of one worker. Reset the whole vector first. While a lane is stepping, only these methods, `hasAnswer` and `close` may be called.
 */
export interface Lanes {
  /** The number of rows in each lane, in order. An environment's agents are never split between lanes. */
  readonly counts: readonly number[]
  /** Starts a step of a lane with the actions of its rows, which are copied, and returns at once. */
  begin(lane: number, actions: Int32Array | Float32Array): void
  /**
   * Waits for any lane to finish its step, and returns that lane's index. If several lanes are done, they are returned in round-robin
   * order.
   */
  next(): number
  /**
   * Waits for the step of a lane, and writes the result to `out`, which has only that lane's rows. Also updates the lane's rows of the
   * vector's `actionMasks`, `team` and `movers`.
   */
  finish(lane: number, out: VectorBuffers): void
}

/**
 * Describes a vector environment that the user supplied in Python. Its rows may share one random stream, so its steps depend on how the
 * rows are divided among processes.
 */
export interface OwnVector {
  /** In a vector of SuperSuit, the number of adjacent rows that are the agents of one environment. */
  readonly agents?: number
  /** The number of environments, if the user supplied an existing vector environment. Null if the vector can be created with any number. */
  readonly size: number | null
  /** True if the vector holds single environments, each of which gets a seed of its own. */
  readonly seedsRows?: boolean
}

/**
 * A batch of environments, like a VecEnv in Stable-Baselines3. Each of the `count` rows is one environment, or one agent of an environment.
 */
export interface VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** Absent if all actions are always allowed. The arrays stay the same objects for the environment's lifetime. */
  readonly actionMasks?: ActionMasks | undefined
  /**
   * The per-agent flags. Absent if every row's episode is that of a whole environment. The arrays stay the same objects for the
   * environment's lifetime.
   */
  readonly team?: TeamRows | undefined
  /**
   * The player to move in each game. Present only in a turn-based game, which never has `team`. The arrays stay the same objects for the
   * environment's lifetime.
   */
  readonly movers?: Movers | undefined
  /**
   * Begins new episodes in all rows, and writes the observations [n, d]. Environment i is seeded with `seed` + i, or with a hash of that
   * sum if Grapevine has drawn `seed` (seeds.ts). Null continues the random streams.
   */
  reset(seed: number | null, observations: Float32Array): void
  /** Actions: Int32Array [n] for a discrete space, Float32Array [n, a] for a box or a composite space. */
  step(actions: Int32Array | Float32Array, out: VectorBuffers): void
  /**
   * Starts a step with `actions` and returns at once. The next call must be `close`, or `step` with the same actions, which waits for the
   * result. Offered only by environments that step in other threads or processes, so that the caller can work meanwhile.
   */
  begin?(actions: Int32Array | Float32Array): void
  /**
   * Whether the `step` after `begin` would return without waiting. If `ofAnyLane` is true, the answer is instead whether `Lanes.next` would
   * return without waiting. Offered only by environments that have `begin`.
   */
  hasAnswer?(ofAnyLane: boolean): boolean
  /**
   * The last info of the episode that the last `step` or `restart` ended in `row`, for metrics such as the success rate. With several
   * agents, `row` is the environment's first row. Call this only for rows whose episode has just ended.
   */
  finalInfo?(row: number): StepResult['info'] | undefined
  /** Steps each worker's rows independently. Present only if several workers step the rows. */
  readonly lanes?: Lanes | undefined
  /**
   * Overwrites the learner's `actions` for the latest observations with the actions that were really taken, in the form that learners
   * sample. Present only if agents in the user's own program choose the actions.
   */
  taken?(actions: Int32Array | Float32Array): void
  /**
   * Declares that the caller will not read the rows whose flag is 1, so steps may skip them; null cancels this. `flags` is read again at
   * each step. Only environments with expensive steps use the hint. Other rows stay bit-identical. A skipped row must begin a new episode
   * before it is read again.
   */
  ignore?(flags: Uint8Array | null): void
  /**
   * From now on, a reset deals its consecutive seeds to the workers in turn, so that a caller who needs only the first few episodes keeps
   * all workers busy. Returns each instance's place in that order.
   */
  interleaveSeeds?(): readonly number[]
  /**
   * Hands this vector's workers to a new vector of `count` environments, which the caller must reset. Closing the old vector then does
   * nothing. Returns undefined, and changes nothing, if the workers cannot step that number of environments.
   */
  readonly resized?: ((count: number) => VectorEnvironment | undefined) | undefined
  /**
   * Begins a new episode in every row whose flag is 1, continuing the row's random stream, and writes its observation; other rows are left
   * as they were.
   */
  restart?(flags: Uint8Array, observations: Float32Array): void
  saveState?(): Uint8Array
  restoreState?(bytes: Uint8Array): void
  /** The `goalInfo` of the last step in `row`, as in StepResult. */
  goalInfo?(row: number): string | undefined
  /** The `taskReward` of the last step in `row`, as in StepResult. */
  taskReward?(row: number): number | undefined
  render?(row: number): Picture
  close(): void
}

/** What is known of a fault, for code that decides by it. */
export interface FaultFacts {
  /** What an instance of this thread threw. */
  readonly thrown?: unknown
  /** True if a Python environment raised an exception, and false if it returned a bad value. */
  readonly isRaised?: boolean
  /** The deadline that a call has missed, in milliseconds. */
  readonly silentMs?: number | undefined
}

/** Receives reports of an environment's faults. `first` is the number that messages give to the vector's first row. */
export interface FaultTeller {
  readonly first: number
  /** Reports which environment was recreated, and why. */
  tell(message: string, facts?: FaultFacts): void
  /**
   * Reports a reward or observation that was replaced because it lay far outside all earlier values. `finding` continues a sentence whose
   * subject is the environment.
   */
  readonly warn?: Warn
  /** Called after each successful step of each instance. */
  readonly stepped?: (() => void) | undefined
  /** The time that a worker thread has for one call, if that is not STEP_TIMEOUT_MS. */
  readonly hangMs?: number
}

/**
 * A scripted player of a game. Returns the action of the player to move, as `Environment.step` takes it. `observation` is that player's
 * flat row before any wrapper, and `actionMask` has one flag per action (all 1 in a game without masks). The function must neither change
 * nor keep these arrays, and must use only `random` for randomness.
 */
export type Opponent = (observation: Float32Array, actionMask: Uint8Array, random: Random) => number | Float32Array

/** A game with discrete actions and no masks that is small enough to find a best response in. */
export interface SolvableGame {
  /** Every observation at which a player has to move, before any wrapper. */
  positions(): readonly Float32Array[]
  /** The expected winnings of a best response, averaged over both seats, against a policy with these probabilities [positions, actions]. */
  exploitability(probabilities: readonly (readonly number[])[]): number
}

/** An entry of the registry. */
export interface EnvironmentSpec {
  readonly id: string
  /** Changes whenever the environment's behaviour does. All peers of a run must have the same version. */
  readonly version: string
  /** Of a class or function: the digest of its code as it was loaded, which a stored run may state (files/upgrade-versions.ts). */
  readonly loadedVersion?: string | undefined
  /** Of a class or function that was given to `train`. */
  readonly origin?: Origin | undefined
  /** One line for `grapevine envs`: task, reward, end of an episode. */
  readonly description: string
  /** The mean return over 100 episodes that counts as solved, or null if there is no agreed value. */
  readonly threshold: number | null
  /** The steps after which an episode is truncated. `makeEnv` and `makeVectorEnv` apply this limit. */
  readonly maxEpisodeSteps: number | null
  /** The steps after which a Python environment's own TimeLimit wrapper truncates an episode. */
  readonly wrapperLimit?: number | null
  /** The number of agents that share one environment, each with its own row in the vector form. Default 1. */
  readonly agents?: number
  /**
   * 2 for a turn-based game. Absent means 1, except for a custom JavaScript environment, whose instances must be probed. So call the
   * registry's `takesTurns` instead of reading this field.
   */
  readonly players?: 1 | 2
  /**
   * For a Python environment: the duration of one reset, or 0 if none was timed. A vector's first reset cannot show this, because it also
   * waits for the processes to start.
   */
  readonly resetMs?: number
  /**
   * True for a PettingZoo environment whose agents take turns although its metadata declares simultaneous moves, and which is not suitable
   * for self-play.
   */
  readonly hidesTurns?: true | undefined
  /**
   * Set for a goal-conditioned environment, and says whether hindsight replay can use it. Call the registry's `goalsOf` instead of reading
   * this field, because that function also probes custom JavaScript environments.
   */
  readonly goals?: Goals | undefined
  /** Whether the environment's infos have action masks. If absent, an instance is probed. */
  readonly masked?: boolean
  /** Display names of the discrete actions, by index. */
  readonly actionNames?: readonly string[] | undefined
  /** Display names of the observation's values, or of an image's channels. */
  readonly observationNames?: readonly string[] | undefined
  /** Extra options that the environment needs in order to render. Absent if it renders without them, or cannot render at all. */
  readonly drawn?: Readonly<Record<string, unknown>> | undefined
  /**
   * The wrappers inside a Python environment that are known to keep running statistics, such as NormalizeObservation. Grapevine cannot save
   * those statistics.
   */
  readonly unsaved?: readonly { readonly name: string; readonly of: 'observations' | 'rewards' }[] | undefined
  /** Set for a Python environment that the user gave as a vector environment. */
  readonly vector?: OwnVector | undefined
  /** A Python environment's original spaces, which are stored in its policy files. */
  readonly storedSpaces?: readonly StoredSpaces[] | undefined
  /** For a Python environment that may not be rehearsed: the offsets (contract/options/offsets.ts) that its first observation calls for. */
  readonly firstOffsets?: Offsets | undefined
  /** For an environment that may not be rehearsed: what its first observation showed. */
  readonly glimpse?: Glimpse | undefined
  /** The cost of a step on this machine, for a Python environment that was timed when Python first inspected it. */
  readonly stepCost?: StepCost | null
  /** The environment's numeric options by name. Absent if it has none, or does not declare them. */
  readonly options?: Readonly<Record<string, NumberOption>>
  /** The scripted opponents that a game provides in addition to `random`, by name. */
  readonly opponents?: Readonly<Record<string, Opponent>> | undefined
  /** Set for a game in which the exploitability of policies is reported. */
  readonly solvable?: SolvableGame
  /** Lists a custom environment's files. Absent if the environment is built in, or was registered by a program. */
  readonly files?: FileSource
  /**
   * True for an asynchronous environment whose instances live in another thread, where their calls are awaited concurrently
   * (envs/loading/remote).
   */
  readonly isRemote?: boolean
  /** Creates one environment, without a time limit. */
  make(options: Readonly<Record<string, unknown>>): Environment
  /**
   * Creates a fast vector form, which itself truncates episodes after `maxEpisodeSteps` (null: never). Without this method, the registry
   * builds a vector from `make`.
   */
  makeVector?(count: number, options: Readonly<Record<string, unknown>>, maxEpisodeSteps: number | null): VectorEnvironment
}

/**
 * Warns the user. `finding` continues a sentence whose subject is the environment. A warning that has a `hint` code is shown only once. A
 * warning without that code reports an extreme outlier among the rewards or observations, and its occurrences are counted.
 */
export type Warn = (finding: string, hint?: 'truncations_vary' | 'time_limit_observed') => void

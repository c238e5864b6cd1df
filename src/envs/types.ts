/**
 * The environment contract: Gymnasium's, in TypeScript, plus a vector form that writes into arrays of the caller and allocates nothing per step.
 * Observations are row-major Float32Array; a discrete action is a number, a continuous one a Float32Array (float32 before use).
 */
import type { Goals } from '../ports/goals.ts'
import type { StepCost } from '../ports/machine.ts'
import type { Role, StoredSpaces } from '../ports/policy.ts'
import type { Random } from '../ports/random.ts'
import type { FileSource } from './files/used.ts'
import type { NumberOption } from './options.ts'
import type { Picture } from './picture.ts'

/** Numbers in a row; bounds by element, row-major, infinite: none. */
export interface BoxSpace {
  readonly kind: 'box'
  readonly shape: readonly number[]
  readonly low: Float32Array
  readonly high: Float32Array
  /** Of an observation that has several parts, or one that is a picture: what stands where in its flat row, in order. Absent: one vector. */
  readonly parts?: readonly ObservationPart[]
  /** Of an observation without parts: as in ObservationPart. */
  readonly axes?: readonly number[]
  /** Of the observations of agents whose own spaces differ: what each uses of this space and of the action space (agents/padding.ts). */
  readonly roles?: readonly Role[]
}

export interface ObservationPart {
  /** As the environment calls it; those of nested spaces are joined by dots, such as `robot.arm`. */
  readonly name: string
  readonly kind: 'vector' | 'picture'
  /** [n] of a vector, [height, width, channels] of a picture, whichever way round the environment has it. */
  readonly shape: readonly number[]
  /** Of a vector: the shape that the environment gives it, where that is not `shape`. */
  readonly axes?: readonly number[]
  /** Of a picture that the environment gives as [channels, height, width]. */
  readonly channelsFirst?: true
  /** Of a picture that the wrapper `grid` made. */
  readonly isGrid?: true
}

/**
 * Several choices and numbers at once. An action is a row of floats: first one whole number from 0 for each of `choices`, which says how many
 * there are to choose from, then one number for each bound.
 */
export interface CompositeSpace {
  readonly kind: 'composite'
  readonly choices: readonly number[]
  readonly low: Float32Array
  readonly high: Float32Array
}

/** What actions are: one of `n`, floats between bounds, or several of both. Observations are always a box. */
export type Space = { readonly kind: 'discrete'; readonly n: number } | BoxSpace | CompositeSpace

/** How an episode begins. */
export interface ResetOptions {
  /** Seeds the environment's random stream; without it the stream goes on. */
  readonly seed?: number
  /** In a trial, whose episodes all get the same `seed`: one that differs, for the noise of the steps. */
  readonly stepSeed?: number
  readonly options?: Readonly<Record<string, unknown>>
}

/** What an action led to, as Gymnasium has it: `terminated` by the task itself, `truncated` by a limit of time. */
export interface StepResult {
  readonly observation: Float32Array
  readonly reward: number
  readonly terminated: boolean
  readonly truncated: boolean
  readonly info: Readonly<Record<string, unknown>>
  /** With several agents, or one with lives: the step of each. `reward` is then the sum of theirs, and the flags above say that the episode is over for all. */
  readonly team?: AgentSteps
  /** Of a goal-conditioned environment: the info as its `computeRewards` takes it (goals/infos.ts). */
  readonly goalInfo?: string | undefined
}

/** One step of the agents of one environment; [agents] each, flags 0 or 1. */
export interface AgentSteps {
  readonly rewards: Float32Array
  /** Whether this step ended the agent's own episode; 0 for an absent one. */
  readonly terminated: Uint8Array
  readonly truncated: Uint8Array
  /** It had not entered yet, or had left: its action was not used. */
  readonly absent: Uint8Array
  /** It takes part in the next step. */
  readonly present: Uint8Array
}

/** What `reset` returns. */
export interface ResetResult {
  readonly observation: Float32Array
  readonly info: Readonly<Record<string, unknown>>
  /** With several agents: who takes part in the first step. */
  readonly team?: Pick<AgentSteps, 'present'>
}

/** What steps earn that end in a pair's achieved goal while its desired goal holds; [n] each. */
export interface GoalRewards {
  readonly rewards: Float32Array
  /** Whether the goal ends the episode there; null: the environment does not tell. */
  readonly terminated: Uint8Array | null
  /** Whether `set_attr` has changed the instance since its last answer. */
  readonly hasNewAttributes?: boolean
}

/**
 * `pairs`: an achieved and a desired goal each, flat as in observations [n, 2, g]. `infos`: the `goalInfo` of each pair's step, in UTF-8. Needs a
 * reset first. Throws `hindsight`.
 */
export type ComputeRewards = (pairs: Float32Array, infos: readonly Uint8Array[]) => GoalRewards

/**
 * One environment. `reset` must come first; stepping a finished episode throws `episode_over`. Where some choices are not allowed, the info of
 * `reset` and `step` has `actionMask`: one flag for each choice, as of ActionMasks.
 */
export interface Environment {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** Above 1 (absent: 1), observations, actions and masks hold a row for each agent, one after another, and the info of `step` has `rewards`, one for each. */
  readonly agents?: number
  /**
   * 2 (absent: 1): a zero-sum game of two players in turns. The info of `reset` and `step` has `player`, 0 or 1: who moves next, and whose view the
   * observation and the mask are. The reward of a step is that of the player who made it; the other one gets its negative.
   */
  readonly players?: 1 | 2
  reset(options?: ResetOptions): ResetResult
  step(action: number | Float32Array): StepResult
  saveState?(): Uint8Array
  restoreState?(bytes: Uint8Array): void
  /** Of a goal-conditioned environment. */
  readonly computeRewards?: ComputeRewards | undefined
  /** What the environment looks like now; `rasterise` turns it into RGB. */
  render?(): Picture
  close(): void
}

/** Buffers of one vector step; n = rows, d = floats of one observation. */
export interface VectorBuffers {
  /** [n, d]: where an episode ended, already the first observation of the next (same-step autoreset). */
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

/** Which choices are allowed (1) and which are not (0): [n, m], m the choices of an action together, those of the first first. At least one of each is. */
export interface ActionMasks {
  /** For the observations that `reset`, `step` and `restart` wrote last. */
  readonly observations: Uint8Array
  /** For the final observations of the last step; rows whose episode went on are left as they were. */
  readonly finalObservations: Uint8Array
}

/**
 * Whose turn it is in a game of two players: [n], 0 or 1. A row is one game, seen by the player to move. A step's reward is that of the player who made
 * it, whom `observations` named before the step. Either player may begin, and may move several times in a row.
 */
export interface Movers {
  /** For the observations that `reset`, `step` and `restart` wrote last. */
  readonly observations: Uint8Array
  /** Whose view the final observation of a game is that the last step truncated; other rows say nothing. */
  readonly finalObservations: Uint8Array
}

/**
 * A vector step whose rows are agents, `agents` neighbouring ones for each environment; flags [n], 0 or 1. A row's `terminated` and `truncated` are
 * the agent's own. The step of an absent agent is flagged terminated, so that no value, trace, stacked frame or recurrent state passes through it, and
 * nothing is learned from it. One agent with lives is a team of one: a lost life terminates its row, and the episode is not `over`.
 */
export interface TeamStep {
  readonly agents: number
  /** The agent had not entered yet, or had left. */
  readonly absent: Uint8Array
  /** In all rows of an environment whose episode ended in this step. */
  readonly over: Uint8Array
}

/** The same of the last step, and who is there now. */
export interface TeamRows extends TeamStep {
  /** For the observations that `reset`, `step` and `restart` wrote last; 0: the row is all zeros, and its action will not be used. */
  readonly present: Uint8Array
}

/**
 * The workers of a vector, each with neighbouring rows (a lane), for a caller that steps each at its own pace, so that a slow step or reset holds up no
 * other. The vector is reset as a whole first; while a lane's step is under way, only these calls and `close` may come.
 */
export interface Lanes {
  /** Rows of each lane, in order; whole environments. */
  readonly counts: readonly number[]
  /** Starts a step of a lane with the actions of its rows, which are copied, and returns at once. */
  begin(lane: number, actions: Int32Array | Float32Array): void
  /** A lane whose step was begun and is done; waits until there is one. Lanes that are done take turns. */
  next(): number
  /** Waits for the step of a lane and writes it to `out`, which has that lane's rows alone, and to its rows of the vector's `actionMasks`, `team` and `movers`. */
  finish(lane: number, out: VectorBuffers): void
}

/** `count` environments (or agents) as rows. */
export interface VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** The same arrays for as long as the environment lives; absent: every choice is always allowed. */
  readonly actionMasks?: ActionMasks | undefined
  /** The same arrays for as long as the environment lives; left out where a row's episodes are those of an environment. */
  readonly team?: TeamRows | undefined
  /** The same arrays for as long as the environment lives; absent: it is no game in turns. A game has no `team`. */
  readonly movers?: Movers | undefined
  /** Begins new episodes everywhere; row i is seeded with `seed` + i (null: streams go on). Writes [n, d]. */
  reset(seed: number | null, observations: Float32Array): void
  /** Actions: Int32Array [n] for a discrete space, Float32Array [n, a] for a box or a composite space. */
  step(actions: Int32Array | Float32Array, out: VectorBuffers): void
  /**
   * Starts a step with `actions` and returns at once; the next `step`, which is given the same actions, waits for it. Nothing but `close` may come
   * between. Only environments that step elsewhere offer it: in other processes, while the caller has something else to do.
   */
  begin?(actions: Int32Array | Float32Array): void
  /**
   * The last info of the episode that the last `step` or `restart` ended in `row` (with several agents: in the environment that begins there), for
   * metrics such as the success rate. Asked of no other row.
   */
  finalInfo?(row: number): StepResult['info'] | undefined
  /** Offered where several workers step its rows. */
  readonly lanes?: Lanes | undefined
  /** Where others have acted already: what they did, as learners sample it, in the place of the `actions` that a learner chose for the observations written last. */
  taken?(actions: Int32Array | Float32Array): void
  /**
   * From now on (null: no longer) nobody looks at rows whose flag is 1, so steps need not step them; `flags` is read at each step. Only
   * environments whose steps are dear heed it. Other rows are the same bit for bit; such a row is to be begun again before it is looked at.
   */
  ignore?(flags: Uint8Array | null): void
  /** Begins a new episode in every row whose flag is 1, from the row's stream, and writes its observation; other rows are left as they were. */
  restart?(flags: Uint8Array, observations: Float32Array): void
  saveState?(): Uint8Array
  restoreState?(bytes: Uint8Array): void
  /** That of the last step in `row`, as in StepResult. */
  goalInfo?(row: number): string | undefined
  render?(row: number): Picture
  close(): void
}

/** Where faults are told, and by which number the first row is called there. */
export interface FaultTeller {
  readonly first: number
  /** One sentence: which environment was made anew, and why. */
  tell(message: string): void
  /** Reports an absurd value that was replaced. `finding` continues a sentence whose subject is the environment. */
  warn?(finding: string): void
  /** Called after each step of each environment. */
  stepped?(): void
}

/** `count` instances of a module, to be stepped in `workers` threads: at least 2, and at most `count`. */
export interface ThreadedJob {
  readonly id: string
  readonly count: number
  readonly options: Readonly<Record<string, unknown>>
  readonly masked: boolean
  readonly workers: number
  /** Absent: an instance that throws is not recreated. */
  readonly faults: FaultTeller | undefined
}

/**
 * A fixed player of a game: the mover's action, as `Environment.step` takes it. `observation` is the mover's flat row before any wrapper, and
 * `actionMask` has a flag for each choice (all 1 in a game without masks). It changes and keeps neither, and draws from `random` alone.
 */
export type Opponent = (observation: Float32Array, actionMask: Uint8Array, random: Random) => number | Float32Array

/** A game with discrete actions and no masks that is small enough to find a best response in. */
export interface SolvableGame {
  /** Every observation at which somebody moves, before any wrapper. */
  positions(): readonly Float32Array[]
  /** What a best response wins, as the mean over both seats, against the policy that has these probabilities [positions, actions]. */
  exploitability(probabilities: readonly (readonly number[])[]): number
}

/** An entry of the registry. */
export interface EnvironmentSpec {
  readonly id: string
  /** Changes whenever the behaviour does; part of the manifest. */
  readonly version: string
  /** One line for `grapevine envs`: task, reward, end of an episode. */
  readonly description: string
  /** Mean return over 100 episodes that counts as solved; null when none is agreed. */
  readonly threshold: number | null
  /** Steps after which an episode is truncated; `makeEnv` and `makeVectorEnv` see to it. */
  readonly maxEpisodeSteps: number | null
  /** Rows of the vector form for each environment of `makeVectorEnv`'s count: agents that share one world. Default 1. */
  readonly agents?: number
  /** 2: a game in turns. Absent: 1, except for a module, whose instances tell; ask `takesTurns` of the registry. */
  readonly players?: 1 | 2
  /** In Python, where a vector's first reset also waits for its processes: milliseconds of a reset alone, or 0 if none was timed. */
  readonly resetMs?: number
  /** A game that declares that its players move at once, or whose rewards only `last()` gives. */
  readonly unconventional?: boolean | undefined
  /** Its agents take turns, but it declares that they act at once, and is no game for self-play. */
  readonly hidesTurns?: true | undefined
  /** Of a goal-conditioned environment; ask `goalsOf` of the registry. */
  readonly goals?: Goals | undefined
  /** Whether its infos have action masks; absent: its first episode tells. */
  readonly masked?: boolean
  /** What it calls the choices of a discrete action, from 0 on; absent: nothing. */
  readonly actionNames?: readonly string[] | undefined
  /** What it calls the values of an observation, or the channels of a picture; absent: nothing. */
  readonly observationNames?: readonly string[] | undefined
  /** Options to make it with beside its own where it shall give pictures; absent: it gives them anyway, or never. */
  readonly drawn?: Readonly<Record<string, unknown>> | undefined
  /** Wrappers inside it whose running statistics nobody saves; absent: none is known. */
  readonly unsaved?: readonly { readonly name: string; readonly of: 'observations' | 'rewards' }[] | undefined
  /** Of an environment in Python, for the files of its policies. */
  readonly storedSpaces?: readonly StoredSpaces[] | undefined
  /** What a step costs here, of an environment in Python that was timed when it was described. */
  readonly stepCost?: StepCost | null
  /** Numbers that it takes as options, by name; absent: it has none, or does not tell. */
  readonly options?: Readonly<Record<string, NumberOption>>
  /** Of a game: the opponents that it brings beside `random`, by name. */
  readonly opponents?: Readonly<Record<string, Opponent>> | undefined
  /** Of a game whose policies' exploitability is reported. */
  readonly solvable?: SolvableGame
  /** What a custom environment is made of; absent: it is built in, or a program registered it. */
  readonly files?: FileSource
  /** Its instances as a vector over threads; absent: no other thread can create them. */
  readonly inThreads?: (job: ThreadedJob) => VectorEnvironment
  /** One environment without time limit. */
  make(options: Readonly<Record<string, unknown>>): Environment
  /**
   * A fast vector form that truncates after `maxEpisodeSteps` (null: never) itself; without it the registry builds one from `make`. `tell` hears, in a
   * sentence, of each environment that failed and was made anew; one that mends nothing throws.
   */
  makeVector?(
    count: number,
    options: Readonly<Record<string, unknown>>,
    maxEpisodeSteps: number | null,
    tell?: (message: string) => void,
  ): VectorEnvironment
}

/** A trained policy as plain values: all that acting needs, and where it came from. JSON but for the arrays. */
import type { StatedEnvironment } from './files.ts'
import type { Activation, NetworkSpec, Slice } from './model.ts'

/** What happens to an observation before the network sees it, in this order. */
export type ObservationStage =
  /** Minus `mean`, over the root of `variance` + `epsilon`, clipped to +-`clip`: of all values, or of those in `runs`, one run after the other. */
  | {
      readonly kind: 'normalise'
      readonly runs?: readonly { readonly from: number; readonly size: number }[]
      readonly clip: number
      readonly epsilon: number
      readonly mean: readonly number[]
      readonly variance: readonly number[]
    }
  /** Pictures whose values go from `low` to `high`, as numbers from 0 to 1. */
  | {
      readonly kind: 'scale'
      readonly pictures: readonly { readonly from: number; readonly size: number; readonly low: number; readonly high: number }[]
    }
  /** A grid of `size` values with its channels first gets them last. */
  | { readonly kind: 'transpose'; readonly from: number; readonly size: number; readonly channels: number }
  /** The last `frames` observations of an episode at once, oldest first along the last axis, which has `depth` values per observation. */
  | { readonly kind: 'stack'; readonly frames: number; readonly depth: number }
  /** The same of an observation with several parts, each with `cells` times `depth` values. */
  | { readonly kind: 'stack'; readonly runs: readonly { readonly cells: number; readonly depth: number; readonly frames: number }[] }

/** What happens to the numbers of an action before the environment gets them, in this order. A bound of null is none. */
export type ActionStage =
  /** To between -1 and 1 by tanh; while numbers are drawn, their log standard deviations count as `logStd[0]` at least and `logStd[1]` at most. */
  | { readonly kind: 'squash'; readonly logStd: readonly [number, number] }
  | { readonly kind: 'clip'; readonly low: readonly (number | null)[]; readonly high: readonly (number | null)[] }
  /** From `from` to the bounds, in a straight line. */
  | {
      readonly kind: 'rescale'
      readonly from: readonly [number, number]
      readonly low: readonly number[]
      readonly high: readonly number[]
    }

/** What a described layer may end with. */
export type GraphActivation = Activation | 'elu' | 'relu6' | 'sigmoid' | 'softplus'

/** Of pictures [height, width, channels]: heights before widths. `same`: as many places as strides fit, with zeros around, fewer of them before than after. */
interface Window {
  readonly strides: readonly [number, number]
  readonly padding: 'valid' | 'same'
}

/**
 * One layer of a network on one row: `inputs` are the values that it reads, and it makes the next one. Weights are those of the network, by name (or,
 * once resolved, as `Weight`); null: it has none.
 */
export type GraphLayer<Weight = string> = { readonly name: string; readonly inputs: readonly number[] } & (
  | {
      /** Of the last axis; kernel [inputs, units], bias [units]. */
      readonly kind: 'dense'
      readonly kernel: Weight
      readonly bias: Weight | null
      readonly activation: GraphActivation
    }
  /** kernel [height, width, channels, filters], bias [filters]. */
  | ({ readonly kind: 'conv'; readonly kernel: Weight; readonly bias: Weight | null; readonly activation: GraphActivation } & Window)
  /** What padding adds counts for nothing. */
  | ({ readonly kind: 'pool'; readonly of: 'max' | 'average'; readonly size: readonly [number, number] } & Window)
  /** Over the last axis. */
  | { readonly kind: 'layerNorm'; readonly gain: Weight | null; readonly bias: Weight | null; readonly epsilon: number }
  /** A gated recurrent unit (engines/gru.ts): kernel [inputs, 3 units] and stateKernel [units, 3 units], each with its bias. */
  | { readonly kind: 'memory'; readonly kernel: Weight; readonly bias: Weight; readonly stateKernel: Weight; readonly stateBias: Weight }
  | { readonly kind: 'activation'; readonly activation: GraphActivation }
  | { readonly kind: 'reshape'; readonly shape: readonly number[] }
  /** `size` of a flat value, from `start` on. */
  | { readonly kind: 'slice'; readonly start: number; readonly size: number }
  /** `axis` of one row. */
  | { readonly kind: 'concatenate'; readonly axis: number }
  | { readonly kind: 'add' }
)

/** A network as its layers, in an order in which each reads only values made before: value 0 is the observation, layer i makes value i + 1. */
export interface NetworkGraph {
  readonly layers: readonly GraphLayer[]
  readonly outputs: readonly { readonly name: string; readonly value: number }[]
}

/** Agents with the same spaces, among others whose spaces differ. The last inputs are a one-hot of the role's place among all; unused ones are 0. */
export interface Role {
  /** Their names in PettingZoo, or their indices. */
  readonly agents: readonly string[]
  /** Where each part of their own flat observation lies. */
  readonly inputs: readonly { readonly from: number; readonly size: number }[]
  /** How many values each of their choices has. They are the first values of the policy's first choices. */
  readonly choices: readonly number[]
  /** Which of the policy's continuous actions are theirs. */
  readonly numbers: readonly number[]
}

/** Gymnasium's own spaces, which only Python reads: grapevine_bridge/stored_spaces.py. */
export interface StoredSpaces {
  readonly observation: unknown
  readonly action: unknown
  /** Whether the environment gives these agents action masks. */
  readonly masked: boolean
}

/** What a policy was trained for and how it acts: what its file says beside the parameters. */
export interface PolicyFacts {
  readonly environment: StatedEnvironment
  readonly wrappers: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  readonly algorithm: string
  readonly network: NetworkSpec
  /** The layers of a model of one's own, where they are of the kinds described here; absent, too, of other networks, whose spec says it all. */
  readonly graph?: NetworkGraph
  /** Of one observation as the environment gives it. */
  readonly observationShape: readonly number[]
  /** Images among several parts that the environment gives with their channels first. `observe` takes them with channels last; ONNX moves them itself. */
  readonly channelsFirst?: readonly { readonly from: number; readonly size: number; readonly channels: number }[]
  /** Episodes of a trial, in which the feedback of envs/trials/feedback.ts follows each observation before `observe` sees it; absent: it has no trials. */
  readonly trialEpisodes?: number
  readonly observe: readonly ObservationStage[]
  /**
   * How many discrete actions there are; how many values a continuous one has and what happens to it; or, of several choices and values at once, how many
   * there are to choose from in each choice, and then the same of the values.
   */
  readonly action:
    | { readonly kind: 'discrete'; readonly n: number }
    | { readonly kind: 'box'; readonly size: number; readonly stages: readonly ActionStage[] }
    | { readonly kind: 'composite'; readonly choices: readonly number[]; readonly size: number; readonly stages: readonly ActionStage[] }
  /** What rewards were divided by in training; absent: nothing, or the file is of a version before 0.3. */
  readonly rewardScale?: number
  /** Whether its environment says which choices are allowed; absent: it does not. */
  readonly masked?: boolean
  /** Of agents whose own spaces differ; the shape and the action above are then those that they share. */
  readonly roles?: readonly Role[]
  /** Of an environment in Python: one entry, or one for each of `roles`. Absent in files of versions before 0.3. */
  readonly spaces?: readonly StoredSpaces[]
  /** Instances of a custom environment that a peer trained in, which evaluation does not exceed; absent: any number. */
  readonly instances?: number
  readonly run: string
  /** Updates behind the parameters. */
  readonly version: number
  /** Environment steps of the peer that saved them. */
  readonly steps: number
  /** Mean return of an evaluation; null: not evaluated. */
  readonly returnMean: number | null
}

export interface PolicyFile {
  readonly facts: PolicyFacts
  /** Canonical [parameterCount]. */
  readonly parameters: Float32Array
  /** Of SAC, for `value`: a network with the outputs `q1` and `q2`, whose input is that of the actor followed by an action from -1 to 1. */
  readonly critics?: { readonly network: NetworkSpec; readonly slices: readonly Slice[]; readonly parameters: Float32Array }
}

/** A trained policy as plain values: everything needed to act, and where the policy came from. Apart from the typed arrays, it is JSON. */
import type { Offsets, StatedEnvironment } from './files.ts'
import type { Activation, NetworkSpec, Slice } from './model.ts'

/**
 * What must be added to the critic's rescaled output to get a return in the environment's units: `mean`, plus `centre` for each step that
 * is left in the episode, discounted by `gamma`. Both were subtracted in training.
 */
export interface ValueOffset {
  readonly mean: number
  /** The constant that was subtracted from every reward in training. */
  readonly centre: number
  readonly gamma: number
  /** The number of steps after which every episode terminates, or null if none does. */
  readonly length: number | null
  /** The element of an observation that counts the steps of an episode, or null if there is none. */
  readonly clock: EpisodeClock | null
  /**
   * Observation elements that are 1 only when about `steps` steps of the episode have passed, as in a one-hot encoding of the time step.
   * The first such element that is 1 takes precedence over `clock`.
   */
  readonly flags?: readonly { readonly index: number; readonly steps: number }[]
}

/** What turns the output of a critic into a return. */
export type CriticUnits = Pick<PolicyFacts, 'rewardScale' | 'valueOffset'>

/** Element `index` of a flattened observation is `start` + t * `tick` after t steps of an episode. */
export interface EpisodeClock {
  readonly index: number
  readonly start: number
  readonly tick: number
}

/** One preprocessing step for observations. A policy applies its stages in order, before the network. */
export type ObservationStage =
  /**
   * Computes (x - mean) / sqrt(variance + epsilon), clipped to ±`clip`. If `runs` is given, only those index ranges are normalised, and the
   * statistics cover them in order. A range with `columns` is a table, all of whose rows use the same statistics.
   */
  | {
      readonly kind: 'normalise'
      readonly runs?: readonly { readonly from: number; readonly size: number; readonly columns?: number }[]
      readonly clip: number
      readonly epsilon: number
      readonly mean: readonly number[]
      readonly variance: readonly number[]
      /** The inputs that never varied, by their index in `mean`. They become 0. */
      readonly constants?: readonly { readonly at: number; readonly name: string }[]
    }
  /**
   * Like `normalise`, for a Sequence space whose `rows` rows begin at index `from`. A row has one value for each element of `mean`, and
   * then a flag that is 1 unless the row is padding. Flags and padding stay as they are. `sequence` is an index into
   * `PolicyFacts.sequences`.
   */
  | {
      readonly kind: 'normaliseRows'
      readonly sequence: number
      readonly from: number
      readonly rows: number
      readonly clip: number
      readonly epsilon: number
      readonly mean: readonly number[]
      readonly variance: readonly number[]
      /** The inputs that never varied, by their index in `mean`. They become 0. */
      readonly constants?: readonly { readonly at: number; readonly name: string }[]
    }
  /**
   * Computes (x - centre) / spread for a channels-last image, with one entry of each list for each channel. Beforehand, `fills` replace 0
   * and the values that are not finite. A result y beyond ±8 becomes ±(8 + ln(|y| - 7)).
   */
  | {
      readonly kind: 'image'
      readonly from: number
      readonly size: number
      readonly centres: readonly number[]
      readonly spreads: readonly number[]
      readonly fills: readonly number[]
    }
  /** Scales the values of each image from [`low`, `high`] to [0, 1]. */
  | {
      readonly kind: 'scale'
      readonly pictures: readonly { readonly from: number; readonly size: number; readonly low: number; readonly high: number }[]
    }
  /** Appends a copy of the `size` values from `from` on. */
  | { readonly kind: 'append'; readonly from: number; readonly size: number }
  /**
   * Appends the last action, or zeros at the start of an episode: each discrete component of `choices` options one-hot, and then each
   * continuous action, mapped linearly from its `bounds` in the environment's units to [-1, 1]. A null bound leaves the action as it is.
   */
  | { readonly kind: 'lastAction'; readonly choices: readonly number[]; readonly bounds: readonly (readonly [number, number] | null)[] }
  /** Transposes a grid of `size` values from channels-first to channels-last. With `depth`, it is [channels, cells, depth] before. */
  | { readonly kind: 'transpose'; readonly from: number; readonly size: number; readonly channels: number; readonly depth?: number }
  /**
   * Frame stacking: joins the episode's last `frames` observations along the last axis, oldest first. Each observation has `depth` values
   * on that axis.
   */
  | { readonly kind: 'stack'; readonly frames: number; readonly depth: number }
  /** Frame stacking for an observation with several parts, each of which has `cells` times `depth` values. */
  | { readonly kind: 'stack'; readonly runs: readonly { readonly cells: number; readonly depth: number; readonly frames: number }[] }

/**
 * One postprocessing step for continuous actions. A policy applies its stages in order, before the environment gets the action. A null
 * bound means unbounded.
 */
export type ActionStage =
  /** Squashes the action into [-1, 1] with tanh. When sampling, the log standard deviations are clamped to the range `logStd`. */
  | { readonly kind: 'squash'; readonly logStd: readonly [number, number] }
  | { readonly kind: 'clip'; readonly low: readonly (number | null)[]; readonly high: readonly (number | null)[] }
  /** Maps the range `from` linearly onto [`low`, `high`]. */
  | {
      readonly kind: 'rescale'
      readonly from: readonly [number, number]
      readonly low: readonly number[]
      readonly high: readonly number[]
    }

/** The activation functions that a layer of a `NetworkGraph` can use. */
export type GraphActivation = Activation | 'elu' | 'relu6' | 'sigmoid' | 'softplus'

/**
 * A sliding window over images [height, width, channels]. Pairs give the height first. `same` pads with zeros so that the output size is
 * the input size divided by the stride, rounded up; an odd padding puts the extra zero at the end.
 */
interface Window {
  readonly strides: readonly [number, number]
  readonly padding: 'valid' | 'same'
}

/**
 * One layer of a network, applied to a single observation. `inputs` are the indices of the values that it reads, and it produces the next
 * value. Weights are given by name or, once resolved, as `Weight`. A null weight means that the layer has none of that kind.
 */
export type GraphLayer<Weight = string> = { readonly name: string; readonly inputs: readonly number[] } & (
  | {
      /** Acts on the last axis. The kernel is [inputs, units] and the bias is [units]. */
      readonly kind: 'dense'
      readonly kernel: Weight
      readonly bias: Weight | null
      readonly activation: GraphActivation
    }
  /** kernel [height, width, channels, filters], bias [filters]. */
  | ({ readonly kind: 'conv'; readonly kernel: Weight; readonly bias: Weight | null; readonly activation: GraphActivation } & Window)
  /** Padded positions do not count towards the maximum or the average. */
  | ({ readonly kind: 'pool'; readonly of: 'max' | 'average'; readonly size: readonly [number, number] } & Window)
  /** Normalises over the last axis. */
  | { readonly kind: 'layerNorm'; readonly gain: Weight | null; readonly bias: Weight | null; readonly epsilon: number }
  /** A gated recurrent unit (engines/gru.ts): kernel [inputs, 3 units] and stateKernel [units, 3 units], each with its bias. */
  | { readonly kind: 'memory'; readonly kernel: Weight; readonly bias: Weight; readonly stateKernel: Weight; readonly stateBias: Weight }
  | { readonly kind: 'activation'; readonly activation: GraphActivation }
  | { readonly kind: 'reshape'; readonly shape: readonly number[] }
  /** Takes `size` elements of a flat value, starting at `start`. */
  | { readonly kind: 'slice'; readonly start: number; readonly size: number }
  /** `axis` does not count the batch dimension. */
  | { readonly kind: 'concatenate'; readonly axis: number }
  | { readonly kind: 'add' }
)

/** A network as a list of layers in topological order. Value 0 is the observation, and layer i produces value i + 1. */
export interface NetworkGraph {
  readonly layers: readonly GraphLayer[]
  readonly outputs: readonly { readonly name: string; readonly value: number }[]
}

/**
 * A set of agents with the same spaces, in an environment whose agents have different spaces. The policy's last inputs are a one-hot
 * encoding of the role's index. Inputs that a role does not use are 0.
 */
export interface Role {
  /** The agents' names in PettingZoo, or their indices. */
  readonly agents: readonly string[]
  /** Where each part of the role's flat observation goes in the policy's input. */
  readonly inputs: readonly { readonly from: number; readonly size: number }[]
  /**
   * The number of options in each of the role's discrete action components. They map to the first options of the policy's first discrete
   * components.
   */
  readonly choices: readonly number[]
  /** The indices of the policy's continuous actions that this role uses. */
  readonly numbers: readonly number[]
}

/** A space as JSON, as grapevine_bridge/stored_spaces.py writes it. The fields that only Python reads are not listed. */
export type StoredSpace =
  | { readonly kind: 'Discrete'; readonly n: number; readonly start: number }
  /** `n` and `start` are lists of numbers, nested if the space has several dimensions. */
  | { readonly kind: 'MultiDiscrete'; readonly n: readonly unknown[]; readonly start: readonly unknown[] }
  | { readonly kind: 'MultiBinary'; readonly shape: readonly number[] }
  /** Only the actions of a Python environment have bounds, which are text because JSON has no infinity. */
  | {
      readonly kind: 'Box'
      readonly shape: readonly number[]
      readonly image?: boolean
      readonly dtype?: string
      /** Set if the policy treats these integers as continuous actions, however few values they have. */
      readonly rounded?: true
      /** Set if the environment declares infinite bounds, and Gymnasium's ClipAction clips its actions to these. */
      readonly clipped?: true
      readonly low?: readonly string[]
      readonly high?: readonly string[]
    }
  | { readonly kind: 'Dict'; readonly keys: readonly (string | number)[]; readonly parts: readonly StoredSpace[] }
  /** For a Sequence, `parts` has a single entry: the space of one row. */
  | { readonly kind: 'Tuple' | 'Sequence'; readonly parts: readonly StoredSpace[] }

/** The spaces that a JavaScript environment declares. */
export interface DeclaredSpaces {
  readonly observation: StoredSpace
  /** Null if the environment takes flat composite actions. */
  readonly action: StoredSpace | null
  /** The indices of the agents that have these spaces. Absent if all have them. */
  readonly agents?: readonly string[]
}

/** The original Gymnasium spaces of a Python environment. */
export interface StoredSpaces {
  readonly observation: StoredSpace
  readonly action: StoredSpace
  /** Whether the environment gives these agents action masks. */
  readonly masked: boolean
}

/**
 * Where a Sequence space lies in a flat observation. From index `from` on there is room for `rows` rows. Each row has `columns` values and
 * then a flag that is 1 unless the row is padding.
 */
export interface SequenceFacts {
  readonly name: string
  readonly from: number
  readonly rows: number
  readonly columns: number
}

/** The metadata in a policy file: what the policy was trained for, and how it acts. */
export interface PolicyFacts {
  readonly environment: StatedEnvironment
  readonly wrappers: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  readonly algorithm: string
  readonly network: NetworkSpec
  /**
   * The layers of a custom model, if all are of kinds that `GraphLayer` supports. Absent for built-in networks, which `network` fully
   * describes.
   */
  readonly graph?: NetworkGraph
  /** The shape of one observation as the environment returns it. */
  readonly observationShape: readonly number[]
  /** The Sequences of an observation, in order. Absent if it has none. */
  readonly sequences?: readonly SequenceFacts[]
  /** Subtracted in float64 from an observation as the environment returns it, before `observe`. Absent if there are none. */
  readonly offsets?: Offsets
  /**
   * The image parts of a multi-part observation that the environment returns channels-first. `observe` expects them channels-last; an ONNX
   * export transposes them itself.
   */
  readonly channelsFirst?: readonly { readonly from: number; readonly size: number; readonly channels: number }[]
  /**
   * For meta-learning, the number of episodes in a trial, over which the policy keeps its recurrent state. The last action, its reward and
   * an end-of-episode flag (envs/wrappers/trials/feedback.ts) are then appended to each observation before `observe` is applied. Absent if there are
   * no trials.
   */
  readonly trialEpisodes?: number
  readonly observe: readonly ObservationStage[]
  /**
   * The action space. `discrete` has `n` actions. `box` has `size` continuous values, which `stages` postprocess. `composite` has both:
   * `choices` gives the number of options in each discrete component.
   */
  readonly action:
    | { readonly kind: 'discrete'; readonly n: number }
    | { readonly kind: 'box'; readonly size: number; readonly stages: readonly ActionStage[] }
    | { readonly kind: 'composite'; readonly choices: readonly number[]; readonly size: number; readonly stages: readonly ActionStage[] }
  /** The factor by which rewards were divided in training. Absent if they were not scaled, and null if it is unknown. */
  readonly rewardScale?: number | null
  /** What is added to a value after `rewardScale` is applied. Absent if value targets were not normalised. */
  readonly valueOffset?: ValueOffset
  /** Whether the environment provides action masks. If absent, it does not. */
  readonly masked?: boolean
  /** Set if the agents have different spaces. `observationShape` and `action` then describe the padded spaces that they share. */
  readonly roles?: readonly Role[]
  /** For a Python environment: one entry, or one for each of `roles`. */
  readonly spaces?: readonly StoredSpaces[]
  /**
   * For a JavaScript environment: one entry, or one for each group of agents with the same spaces. They are not in `spaces`, because
   * Python's loader returns actions in the form of those.
   */
  readonly declaredSpaces?: readonly DeclaredSpaces[]
  /**
   * The default of `loadPolicy`'s option `forms`: whether the policy takes and returns values in the structure of the environment's spaces
   * (`own`), or as flat arrays (`flat`).
   */
  readonly forms?: 'own' | 'flat'
  /**
   * The number of instances of a custom environment used in training. Evaluation creates no more than this. If absent, there is no limit.
   */
  readonly instances?: number
  /** Set if only sampled actions beat the baselines in training. Every way to act then samples, unless it is given `deterministic`. */
  readonly needsSampling?: true
  readonly run: string
  /** The number of updates that produced the parameters. */
  readonly version: number
  /** The environment steps of the peer that saved the parameters. */
  readonly steps: number
  /** The mean return in an evaluation or, if there was none, of the latest training episodes. Null if neither is known. */
  readonly returnMean: number | null
}

export interface PolicyFile {
  readonly facts: PolicyFacts
  /** [parameterCount], in canonical order. */
  readonly parameters: Float32Array
  /**
   * SAC's Q-networks, used for `value`. The outputs are `q1` and `q2`, and the input is the actor's input followed by an action in [-1, 1].
   */
  readonly critics?: { readonly network: NetworkSpec; readonly slices: readonly Slice[]; readonly parameters: Float32Array }
}

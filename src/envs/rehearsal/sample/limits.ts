/** Limits of the sample of an environment's behaviour, and the tolerances with which two plays of that sample are compared. */

/** The most numbers in a sample, actions included. As JSON they take about 400 kB, which a joiner downloads once. */
export const SAMPLE_VALUES_MAX = 32_768

/** The most resets and steps in a sample. A Python environment that steps quickly plays this many in a tenth of a second. */
export const SAMPLE_FRAMES_MAX = 1_024

/** The largest sample that is stored or read, in bytes: SAMPLE_VALUES_MAX numbers of the longest spelling, with their fields' names. */
export const SAMPLE_BYTES_MAX = 1_048_576

/**
 * The first episode of a sample is cut after FIRST_EPISODE_STEPS, and each further one may be EPISODE_GROWTH times as long. So a slow
 * environment still shows several resets, and a fast one also shows how an episode of 300 steps ends.
 */
export const FIRST_EPISODE_STEPS = 4
export const EPISODE_GROWTH = 1.5

/**
 * A new sample ends once its resets and steps have taken RECORD_MS, or SLOW_RECORD_MS if there are fewer than FEW_FRAMES of them. A peer
 * that plays the sample stops after REPLAY_MS, which allows for a slower machine. All times are in milliseconds.
 */
export const RECORD_MS = 200
export const SLOW_RECORD_MS = 1_000
export const FEW_FRAMES = 64
export const REPLAY_MS = 2_000

/**
 * The most values that a sample keeps of an image, and of any other part of an observation. A larger part is kept as the means of blocks
 * of neighbouring values, so that the sample still has many steps.
 */
export const IMAGE_VALUES_MAX = 128
export const PART_VALUES_MAX = 1_024

/** The largest gap between two values that one step's rounding explains, as a share of the element's range. That is about 100 ulps. */
export const ROUNDING = 1e-5

/**
 * A gap of this share of an element's range is a difference on its own, if nothing has shown that the two machines round differently.
 * Smaller gaps, and any gap on machines that do round differently, must appear in most episodes.
 */
export const CLEAR_GAP = 1e-3

/** The most by which a chaotic simulator is assumed to multiply an earlier gap in one step. */
export const AMPLIFICATION = 1_000

/** An element's range counts as at least this share of its magnitude, because a 32-bit float has only seven digits. */
export const MAGNITUDE_SHARE = 0.1

/**
 * An element that stays near 0 is measured against the largest value of its field, clamped to these bounds. The rounding of such an element
 * comes from the larger values that cancel in it.
 */
export const FIELD_SCALE = { least: 1e-3, most: 1 }

/** The range that is assumed for the means of an image. Renderers differ in single pixels, so a quarter of a grey level is rounding. */
export const IMAGE_SCALE = 0.25 / ROUNDING

/**
 * How many more times a peer plays the sample before it reports a difference. Unseeded randomness that happened to repeat for the run's
 * creator must not happen to repeat in all of these plays.
 */
export const CONFIRMING_PLAYS = 2

/** The longest name of a field that is accepted from another peer, in characters. */
export const FIELD_NAME_MAX = 200

/** The frames of each episode that the first two sums of a guest's sample cover: the reset and one step, in which rounding cannot grow. */
export const EARLY_FRAMES = 2

/** The fewest values other than 0 in a sum that a guest gets, and that sum's significant digits. Both keep single values from showing. */
export const LEAST_SUMMED = 8
export const SUM_DIGITS = 6

/** The largest gap between two sums that rounding explains, as a share of the sum or of its terms' Euclidean norm. */
export const SUM_TOLERANCE = 1e-4

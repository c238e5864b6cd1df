/** Limits of the environments. */

/** The most rows in one vector environment. 2^20 rows of CartPole take 50 MB, so a larger count is probably a typing error. */
export const VECTOR_ROWS_MAX = 1_048_576

/** The random steps that the environment checker plays: a few episodes of most environments, or a second of a slow one. */
export const CHECK_STEPS = 500

/**
 * The most problems that the environment checker reports. Any further problems are left out, because the first ones should be fixed first.
 */
export const CHECK_PROBLEMS_MAX = 20

/**
 * An environment is recreated after a fault (an exception, an invalid result or a hang). Training gives up on the environment, or waits
 * for it (OUTAGE_MS), after more than this many faults without a good step in between (for hangs, without ENVIRONMENT_RECOVERED_STEPS good
 * steps). Python worker processes have the same limit.
 */
export const ENVIRONMENT_FAULTS_MAX = 5

/**
 * The most consecutive episodes that may end in a fault. Random actions may break nine of ten episodes in an environment with illegal
 * moves; at that rate, a hundred in a row happen once in 40,000 tries.
 */
export const BROKEN_EPISODES_MAX = 100

/**
 * The number of good steps after which an environment's earlier faults are forgotten, so that rare crashes do not add up and end a long
 * run.
 */
export const ENVIRONMENT_RECOVERED_STEPS = 1_000

/**
 * How long an environment that has worked is waited for, in milliseconds. A quarter of an hour covers the restart of a licence server, a
 * database or the machine that runs one.
 */
export const OUTAGE_MS = 900_000

/**
 * The pause before each attempt to make such an environment again is OUTAGE_PAUSE_SHARE of the time waited so far, within these bounds in
 * milliseconds. So training resumes soon after a short outage, and a server that is starting is not flooded with requests.
 */
export const OUTAGE_PAUSE_MS = { least: 1_000, most: 60_000 }
export const OUTAGE_PAUSE_SHARE = 0.25

/**
 * If more than this share of about the last BROKEN_MEMORY_EPISODES episodes of each instance end in a fault, the actions may be the cause,
 * and faults are penalised (wrappers/fault-penalty.ts). Rare faults stay far below this share, and add no noise to the rewards.
 */
export const BROKEN_SHARE_OF_TASK = 0.1
export const BROKEN_MEMORY_EPISODES = 20

/**
 * The largest side of DeepSea's grid. The observation has size * size floats, 40 KB at this limit, and no agent is known to solve a larger
 * grid.
 */
export const MAX_DEEP_SEA_SIZE = 100

/** The largest value of DeepSea's `mapping` option, which is a 32-bit seed. */
export const MAX_DEEP_SEA_MAPPING = 4_294_967_295

/**
 * The most values in one observation. 2^22 is 2048 x 2048 pixels, or 1182 x 1182 in colour, and the largest input of a network
 * (MAX_LAYER_FLOATS).
 */
export const OBSERVATION_NUMBERS_MAX = 4_194_304

/**
 * The most categories of a discrete observation, which is one-hot encoded. A network cannot learn from more categories, and coordinates can
 * carry the same information.
 */
export const ONE_HOT_MAX = 65_536

/**
 * A byte array whose shorter side has fewer pixels than this is not treated as an image unless it is declared as one. Convolutions gain
 * nothing on smaller images.
 */
export const PICTURE_SIDE_MIN = 8

/**
 * The longest side, in cells, of a grid observation (such as a board) that the network reads at full resolution. A larger grid is read like
 * an image, with strided convolutions.
 */
export const GRID_SIDE_MAX = 32

/**
 * The largest magnitude of a reward or an observation value. The square of a value about twice as large overflows float32, so a network
 * could not learn from such a value.
 */
export const NUMBER_MAX = 9e18

/**
 * Stands for a value that is not finite, or above NUMBER_MAX, in a part that may be an image (wrappers/holes.ts). It is 2 to the power of
 * -100, which acts like 0 and is no environment's own value.
 */
export const HOLE = 7.888609052210118e-31

/** The largest value of a byte. Bounds of 0 and this value declare an image. */
export const BYTE_MAX = 255

/** A part may have holes if two neighbouring axes are at least this long. Most tables are narrower. */
export const HOLES_SIDE_MIN = 12

/**
 * The number of vector steps with which a custom environment is tried before a run begins. PREFLIGHT_STEPS_MS is the time limit of those
 * steps in milliseconds. A fault that always occurs shows in the first steps.
 */
export const PREFLIGHT_STEPS = 20
export const PREFLIGHT_STEPS_MS = 500

/** An environment step longer than this dominates the training time, because the learner needs about 0.01 ms per step. */
export const SLOW_STEP_MS = 1

/** The magnitude of observations above which networks learn badly without a normaliser. */
export const LARGE_OBSERVATION = 100

/**
 * The most values that a normaliser may track in a run that others can join. The message that carries parameters between peers has room for
 * no more (MAX_NORMALISER_VALUES).
 */
export const NORMALISER_VALUES_MAX = 65_536

/**
 * The survey (rehearsal/plays.ts) plays random steps in a custom environment before a run starts. Observations with bounds of 0 and 1 will
 * not be normalised, so the survey checks those bounds for this many steps, within PREFLIGHT_STEPS_MS. That is enough for a counter or a
 * sum to exceed those bounds.
 */
export const SURVEY_STEPS = 200

/**
 * The fewest steps that the start-up survey (rehearsal/plays.ts) plays in a slow environment, within SURVEY_REPEAT_MS. The survey repeats
 * these steps while a second instance runs, and state that the two instances share shows from the second step on.
 */
export const SURVEY_STEPS_MIN = 3

/**
 * If the first random steps of the start-up survey (rehearsal/plays.ts) take longer than this, the start of a run does not repeat those steps
 * beside a second instance. `envs --check` always repeats them.
 */
export const SURVEY_REPEAT_MS = 4_000

/**
 * If two instances with different seeds begin identically, the start-up survey checks whether they also play the same episodes
 * (rehearsal/twins.ts). TWINS_MS is the total time limit of that check, and TWIN_EPISODE_MS the limit per episode, in milliseconds. The check
 * delays the start of a run with a deterministic environment by TWINS_MS.
 */
export const TWINS_MS = 30
export const TWIN_EPISODE_MS = 10

/**
 * The check for identical episodes is skipped if resetting both instances and playing SURVEY_STEPS_MIN steps takes longer than this. The
 * check needs at least two such episodes, and would delay the start too much.
 */
export const TWIN_EPISODE_MAX_MS = 150

/**
 * An observation counts as far outside its bounds if its distance from the nearer bound is at least this many times the bounds' width.
 * Rounding, noise and overshoot stay below this distance.
 */
export const FAR_OUTSIDE_WIDTHS = 1

/**
 * If no episode has ended, `envs --check` continues one instance for at most this many steps and milliseconds. That covers a simulated year
 * of hourly steps, which has 8,760.
 */
export const LONG_EPISODE_STEPS = 30_000
export const LONG_EPISODE_MS = 10_000

/**
 * The most metrics taken from `info`, including `is_success`. Each metric becomes a curve, a column and a time series, and an info may have
 * a thousand keys.
 */
export const INFO_NAMES_MAX = 32

/** The longest name of a metric from `info`, in characters, which is what fits above a chart. The middle of a longer name is cut out. */
export const INFO_NAME_CHARACTERS_MAX = 64

/**
 * The number of rows to which a Sequence observation is padded while the setting `maxRows` is not set, as in the start-up survey that
 * chooses that setting. The number is lowered if the rows would take more than UNSET_ROWS_NUMBERS floats, which leaves room for the other
 * parts of an observation.
 */
export const UNSET_ROWS = 4096
export const UNSET_ROWS_NUMBERS = 1_048_576

/**
 * The default `maxRows` (the padded length of a Sequence observation) is at least LEAST_MAX_ROWS, and at least SPARE_ROWS_TIMES times the
 * most rows seen. Padding costs memory but almost no compute, while too few rows end the run.
 */
export const LEAST_MAX_ROWS = 32
export const SPARE_ROWS_TIMES = 4

/**
 * The most steps that the start-up survey plays to see how long a Sequence observation gets during a whole episode. The time limit of most
 * environments is no longer than this.
 */
export const SURVEY_ROWS_STEPS = 1_000

/** Limits of the environments. */

/** Rows of one vector environment. 2^20 rows of CartPole take 50 MB; a larger count is a slip of the keyboard. */
export const VECTOR_ROWS_MAX = 1_048_576

/** Random steps with which the checker tries an environment: a few episodes of most, a second of a slow one. */
export const CHECK_STEPS = 500

/** Sentences of the checker; beyond that the first ones are what to mend. */
export const CHECK_PROBLEMS_MAX = 20

/** Faults of one environment without a good step in between (hangs: without ENVIRONMENT_RECOVERED_STEPS), after which it is given up: as of Python's children. */
export const ENVIRONMENT_FAULTS_MAX = 5

/** Episodes in a row that a fault may end. One whose rules forbid moves breaks nine of ten while chance chooses them, and a hundred once in 40,000 times. */
export const BROKEN_EPISODES_MAX = 100

/** Steps after which an environment counts as healthy again, so that a rare crash never adds up to the end of a long run. */
export const ENVIRONMENT_RECOVERED_STEPS = 1_000

/** Share of episodes that end by a fault, of about the last BROKEN_MEMORY_EPISODES, above which actions are taken to lead there: rare faults stay far below. */
export const BROKEN_SHARE_OF_TASK = 0.1
export const BROKEN_MEMORY_EPISODES = 20

/** Rows and columns of a deep sea: its observation has their product of numbers, 40 KB here; nobody has found the treasure of a larger one. */
export const MAX_DEEP_SEA_SIZE = 100

/** Seeds are 32-bit words. */
export const MAX_DEEP_SEA_MAPPING = 4_294_967_295

/** Numbers of one observation: 2^22 are 2048 x 2048 pixels, or 1182 x 1182 in colour, and the most that a network takes (MAX_LAYER_FLOATS). */
export const OBSERVATION_NUMBERS_MAX = 4_194_304

/** Numbers that stand for choices in an observation, one for each that there is: nothing learns from more, and coordinates say the same. */
export const ONE_HOT_MAX = 65_536

/** Pixels of the shorter side, below which a table of bytes is no picture unless it is called one: the smallest that convolutions gain from. */
export const PICTURE_SIDE_MIN = 8

/** Cells along a side up to which each cell of a grid counts; a larger one is read as an image is, with strides. */
export const GRID_SIDE_MAX = 32

/** Largest reward or element of an observation: the square of one twice as large is no float32 any more, and nothing can be learned from it. */
export const NUMBER_MAX = 9e18

/** Vector steps with which a module is tried before a run begins, and milliseconds that they may take: what is always wrong shows in the first ones. */
export const PREFLIGHT_STEPS = 20
export const PREFLIGHT_STEPS_MS = 500

/** Milliseconds of a step above which it decides how long training takes: a learner needs a hundredth of one. */
export const SLOW_STEP_MS = 1

/** Size of observations above which networks learn badly without a normaliser. */
export const LARGE_OBSERVATION = 100

/** Values that a normaliser may keep statistics of, where others are to join: what a frame between peers has room for (MAX_NORMALISER_VALUES). */
export const NORMALISER_VALUES_MAX = 65_536

/** Steps in which observations are compared with bounds of 0 and 1, within PREFLIGHT_STEPS_MS: enough for a counter or a sum to leave them. */
export const SURVEY_STEPS = 200

/** Steps of a slow environment in that look, within SURVEY_REPEAT_MS: a second instance disturbs the first from its second step on. */
export const SURVEY_STEPS_MIN = 3

/** Milliseconds of a first look at an environment above which a start does not play it again beside a second instance: `envs --check` always does. */
export const SURVEY_REPEAT_MS = 4_000

/** Milliseconds for which two instances that begin alike are compared, and of each episode in them: a deterministic environment's start waits so long. */
export const TWINS_MS = 30
export const TWIN_EPISODE_MS = 10

/** Milliseconds of a reset and the fewest steps of both above which they are not compared, since it takes two such episodes to tell anything. */
export const TWIN_EPISODE_MAX_MS = 150

/** Distance from a bound, in widths of the bounds, from which an observation is far outside: rounding, noise and overshoot stay below. */
export const FAR_OUTSIDE_WIDTHS = 1

/** Steps and milliseconds for which `envs --check` plays one instance on where no episode has ended: a year of hours takes 8,760. */
export const LONG_EPISODE_STEPS = 30_000
export const LONG_EPISODE_MS = 10_000

/** Names of metrics from `info`, `is_success` among them: each is a curve, a column and a time series, and an info may have a thousand keys. */
export const INFO_NAMES_MAX = 32

/** Characters of such a name: what fits over a chart. A longer one loses its middle. */
export const INFO_NAME_CHARACTERS_MAX = 64

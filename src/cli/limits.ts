/** Limits of the command line. */

/** The largest results file of `compare`, in bytes. Node's longest string is just under 512 MiB, and one run takes a few kilobytes. */
export const MAX_RESULTS_BYTES = 500 * 1_048_576

/** The process is forced to exit this many milliseconds after a command has finished. Nothing should still be running by then. */
export const LINGER_MS = 200

/**
 * The refresh interval of `status --watch`, in milliseconds. The learner reports progress ten times as often, but a person cannot read that
 * fast.
 */
export const WATCH_PERIOD_MS = 1_000

/** The largest value of `eval --episodes`. A hundred episodes are enough to judge a policy, so more than a million is a typo. */
export const MAX_EVAL_EPISODES = 1_000_000

/**
 * The animation of `eval --gif`: its side in pixels, the time per frame in milliseconds (GIF's unit is 10 ms), and the most frames (80 s of
 * play).
 */
export const GIF_PIXELS = 240
export const GIF_FRAME_MS = 40
export const MAX_GIF_FRAMES = 2_000

/**
 * The time that one stage of `envs --check` may take, in milliseconds. Python may need a minute just to import an environment's packages.
 */
export const CHECK_STAGE_MS = 90_000

/**
 * The default number of episodes and the default seed of `eval` and `export --of swarm`. With 100 episodes, the mean's standard error is a
 * tenth of the standard deviation.
 */
export const EVAL_EPISODES = 100
export const EVAL_SEED = 1

/** Digits of a run's id in a table, as `status` shows them. That is 48 bits, enough to tell the runs of one machine apart. */
export const SHOWN_RUN_DIGITS = 12

/** The most runs that an error message lists, so that it fits on one screen. */
export const MAX_CANDIDATE_RUNS = 15

/**
 * The size of a report's animation in pixels, chosen so that three fit side by side, and its most steps, which is the time limit of
 * Gymnasium's MuJoCo environments.
 */
export const FILM_WIDTH = 320
export const FILM_HEIGHT = 240
export const MAX_FILM_STEPS = 1_000

/**
 * The most frames and bytes of a report's animation. Beyond these, frames are dropped, so that a report with three animations can still be
 * mailed.
 */
export const MAX_FILM_FRAMES = 128
export const MAX_FILM_BYTES = 1_000_000

/** The longest time spent playing the episode of a report's animation, in milliseconds. A slow simulator must not hold up the report. */
export const MAX_FILM_PLAY_MS = 5_000

/** The time for which a report's animation shows each step, in milliseconds. Most Gymnasium environments render 50 frames a second. */
export const FILM_STEP_MS = 20

/**
 * The shortest and longest duration of a report's animation, in milliseconds. A dozen steps are then slow enough to follow, and a thousand
 * do not take too long.
 */
export const FILM_MS = [2_500, 12_000] as const

/** The most runs or settings in one report. Six colours times three line styles give this many distinct curves. */
export const MAX_REPORTED_RUNS = 18

/** The most runs of `compare` at a time on this machine. A larger number is probably a typo. */
export const MAX_JOBS = 1_024

/** The most bytes of an environment's files that `compare` copies when it begins. The folder for temporary files may be in memory. */
export const MAX_START_COPY_BYTES = 268_435_456

/** The most files whose times `compare` reads every few seconds for each run. With more, it notices an edit only when a run ends. */
export const MAX_POLLED_FILES = 2_000

/** The time between two progress lines of `compare` while no run ends: `share` of its time so far, but at least `leastMs`. */
export const PROGRESS = { leastMs: 20_000, share: 0.2 }

/** The file in the data folder of a compared run that holds the policy which was scored. */
export const POLICY_FILE = 'policy.safetensors'

/** A report's animations show the median of this many episodes, which is seldom outside the middle half of all. */
export const FILM_CANDIDATES = 9

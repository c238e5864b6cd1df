/** Limits of the command line: each with its unit and the reason for its value. */

/** Bytes kept for a reader of stdout that does not read: an hour of events of a small swarm. Beyond, lines are dropped and counted. */
export const MAX_UNREAD_BYTES = 8_388_608

/** The results file of `compare` in bytes: the longest string that Node makes is just under 512 MiB, and one run takes a few kilobytes. */
export const MAX_RESULTS_BYTES = 500 * 1_048_576

/** The live line on a terminal is redrawn once in this many milliseconds: four times a second look smooth and cost nothing. */
export const LIVE_PERIOD_MS = 250

/** Peers in the live table of a launcher: with its head and the live line it fits a terminal of 24 lines, and only what fits can be redrawn. */
export const LIVE_ROWS = 20

/** Off a terminal, one line of progress per this many milliseconds. */
export const PLAIN_PERIOD_MS = 5_000

/** Characters of the sparkline: the live line of a CartPole run with it still fits 80 columns. */
export const SPARKLINE_WIDTH = 16

/** Leaving on Ctrl-C takes at most this many milliseconds, whatever hangs. */
export const LEAVE_MS = 2_000

/** npm passes on the Ctrl-C that the terminal has sent already; a signal this soon, in milliseconds, after the first is the same one. */
export const SAME_SIGNAL_MS = 300

/** After a daemon has left nothing should be running; what still is after this many milliseconds is ended. */
export const LINGER_MS = 200

/** `status --watch` asks once in this many milliseconds: progress is told ten times as often, and a person reads slower. */
export const WATCH_PERIOD_MS = 1_000

/** `eval --episodes`: a hundred tell how good a policy is, a million are a slip. */
export const MAX_EVAL_EPISODES = 1_000_000

/** Of `eval --gif`: pixels of a side, milliseconds of one picture (GIF knows hundredths of a second), and pictures: a minute and a half of play. */
export const GIF_PIXELS = 240
export const GIF_FRAME_MS = 40
export const MAX_GIF_FRAMES = 2_000

/** Milliseconds that one stage of \`envs --check\` may take: Python alone may need a minute to import what an environment is made of. */
export const CHECK_STAGE_MS = 90_000

/** Episodes of `eval` and their seed, unless others are given, and of `export --of swarm`: the mean is then known to a tenth of the deviation. */
export const EVAL_EPISODES = 100
export const EVAL_SEED = 1

/** Digits of a run's id in a table, as `status` shows them: two runs of one machine never share 48 bits. */
export const SHOWN_RUN_DIGITS = 12

/** Runs that an error lists: the message stays on one screen. */
export const MAX_CANDIDATE_RUNS = 15

/** Of an animation in a report: pixels, which fit three side by side, and steps: the time limit of Gymnasium's MuJoCo environments. */
export const FILM_WIDTH = 320
export const FILM_HEIGHT = 240
export const MAX_FILM_STEPS = 1_000

/** Its frames and bytes at most; beyond, every second frame is left out. A report with three of them can still be mailed. */
export const MAX_FILM_FRAMES = 128
export const MAX_FILM_BYTES = 1_000_000

/** Milliseconds for which its episode is played at most: a slow simulator must not hold up the report. */
export const MAX_FILM_PLAY_MS = 5_000

/** Milliseconds for which it shows a step: most environments of Gymnasium render 50 frames a second. */
export const FILM_STEP_MS = 20

/** Milliseconds that it lasts at least and at most: a dozen steps can be followed, and a thousand are not waited for. */
export const FILM_MS = [2_500, 12_000] as const

/** Runs in one report: six colours in three kinds of line. */
export const MAX_REPORTED_RUNS = 18

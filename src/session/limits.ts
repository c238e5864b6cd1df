/** Limits on a daemon's printed output, and on the time that it may take to exit. */

/**
 * The most bytes that are buffered for a slow reader of stdout, which is about an hour of a small swarm's events. Further lines are dropped
 * and counted.
 */
export const MAX_UNREAD_BYTES = 8_388_608

/**
 * The interval at which the progress line on a terminal is redrawn, in milliseconds. Four times a second looks smooth and costs almost
 * nothing.
 */
export const LIVE_PERIOD_MS = 250

/**
 * The most peers in the live table of `start --hosts`. With its heading and the progress line below, the table then fits a terminal of 24
 * lines. Lines that scroll off the screen cannot be redrawn.
 */
export const LIVE_ROWS = 20

/** The interval between progress lines when the output is not a terminal, in milliseconds. */
export const PLAIN_PERIOD_MS = 5_000

/**
 * How often to look for the first return when the output is not a terminal, in milliseconds. The first return is printed without waiting
 * for PLAIN_PERIOD_MS, because it shows that training works.
 */
export const FIRST_RETURN_POLL_MS = 1_000

/** The width in characters of the small return curve in the progress line. The line of a CartPole run then still fits 80 columns. */
export const SPARKLINE_WIDTH = 16

/** The longest time from Ctrl-C to exit, in milliseconds, even if something hangs. Only the last checkpoint may take longer. */
export const LEAVE_MS = 5_000

/**
 * A second signal within this many milliseconds counts as a repeat of the first, because npm forwards the Ctrl-C that the terminal has
 * already sent.
 */
export const SAME_SIGNAL_MS = 300

/** How long the line about a new peer waits for that peer's name, in milliseconds. The name can arrive after the peer's first heartbeat. */
export const NAME_WAIT_MS = 1_500

/** The limits of dashboards, reports and terminal output. */

/**
 * The number of curve points kept for the dashboard. At this limit every second point is dropped, so a run of any length fits in about 300
 * KiB.
 */
export const MAX_POINTS = 1_024

/** The number of points in each peer's return curve: as many as a chart can show. The curves of 100 peers fit in 500 KiB. */
export const MAX_RETURN_POINTS = 200

/**
 * The number of peers whose return curves are kept; more lines could not be told apart. Beyond that, the curve that was updated longest ago
 * is dropped.
 */
export const MAX_RETURN_CURVES = 100

/**
 * The numbers of `mix` events (one for each averaging with another peer) and of other events that are kept for the dashboard's log. They
 * have separate limits because the `mix` events of 50 peers fill a list in seconds.
 */
export const MAX_EVENTS_KEPT = 500
export const MAX_NOTABLE_EVENTS_KEPT = 500

/** The interval between updates to open pages, in milliseconds. Four a second look live and cost little. */
export const STREAM_PERIOD_MS = 250

/** The whole status, with a line for each peer, is sent every this many stream periods: once a second. */
export const STATUS_EVERY_PERIODS = 4

/** The most bytes that may be queued for a page that does not read. Beyond this its connection is closed, and it may reconnect. */
export const MAX_UNSENT_BYTES = 1_048_576

/** How long a closing dashboard waits for its last messages to leave, in milliseconds. Only a page that does not read needs that long. */
export const LAST_MESSAGE_MS = 500

/** The most event streams that may be open at once: enough for a few people with a few pages each. */
export const MAX_STREAMS = 16

/** The most HTTP connections at once. One browser opens up to six. */
export const MAX_HTTP_CONNECTIONS = 64

/** The largest body of a command, in bytes. A command holds only a peer id. */
export const MAX_BODY_BYTES = 4_096

/** The largest size of a request's headers, in bytes: a quarter of Node's default. */
export const MAX_HEADER_BYTES = 4_096

/** The time in which a whole request must arrive, in milliseconds. A request is normally one packet. */
export const REQUEST_ARRIVAL_MS = 5_000

/** Bytes of the dashboard's token: 256 bits cannot be guessed. */
export const TOKEN_BYTES = 32

// The record of a run: the history that a peer keeps in its data folder, for reports

/**
 * How many evaluations, events of each kind, daemon starts ("lives") and averaging steps ("mixes") a run's record keeps for its report.
 * Each limit is more than a person would read.
 */
export const MAX_RECORDED_EVALUATIONS = 512
export const MAX_RECORDED_EVENTS = 300
export const MAX_RECORDED_LIVES = 300
export const MAX_RECORDED_MIXES = 30

/**
 * The number of early points of the return curve that also carry all statistics. They cover the first 10 s, in which a small environment is
 * solved.
 */
export const MAX_EARLY_STATISTICS = 100

/** The most peers whose status and curve are recorded. Their table fills one page of a report, and their curves take 500 kB. */
export const MAX_RECORDED_PEERS = 64

/** The most characters of a warning or error message that are recorded. */
export const MAX_RECORDED_TEXT = 1_000

/** A run's record file is compacted after it has grown by this many bytes: every half hour on the first day, and rarely after that. */
export const MAX_RECORD_GROWTH_BYTES = 1_048_576

/** The peer's status is recorded once per this many `stats` events, which come every 2 s. */
export const STATUS_EVERY_STATS = 10

/** The most bytes that are read from a run's record file. This is twice the size that such a file reaches. */
export const MAX_RECORD_BYTES = 8_388_608

/** The most peers that the progress line names. Three host names fit beside its figures in a wide terminal. */
export const MAX_NAMES_IN_LINE = 3

/** The number of `info` metrics in the progress line, besides the success rate. The line is for a glance, and `status` shows them all. */
export const MAX_INFOS_IN_LINE = 4

// The history of a hyperparameter search

/** The number of search candidates whose curves are kept. More lines could not be told apart. */
export const MAX_MEMBERS_KEPT = 48

/**
 * The number of points in a candidate's curve. A run scores a candidate about ten times, or more if it has no end. All curves together fit
 * in 1 MB.
 */
export const MAX_MEMBER_POINTS = 100

/**
 * The number of copy events, in which a candidate takes over a better one's weights, that are kept. This covers 48 candidates that each
 * copy in about half of a run's ten selection rounds.
 */
export const MAX_COPIES_KEPT = 300

/** The number of recent copies in the diagram of who copied whom. Their arrows are then still 8 pixels apart on a phone. */
export const MAX_COPIES_DRAWN = 40

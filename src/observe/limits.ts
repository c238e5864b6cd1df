/** Limits of what is shown: each with its unit and the reason for its value. */

/** Points of the curves kept for the page. When they are full every second one is dropped, so a run of any length fits in some 300 KiB. */
export const MAX_POINTS = 1_024

/** Points of the return curve of each peer: as many as a chart has room for. Those of 100 peers fit into 500 KiB. */
export const MAX_RETURN_POINTS = 200

/** Peers whose return curves are kept; beyond, the one goes that has said nothing for the longest time. More lines than this cannot be told apart. */
export const MAX_RETURN_CURVES = 100

/** Events kept for the page's log. Mixes of 50 peers fill it in seconds; warnings and the like have places of their own. */
export const MAX_EVENTS_KEPT = 500
export const MAX_NOTABLE_EVENTS_KEPT = 500

/** What happened is sent to open pages this often, in milliseconds: four times a second looks live and costs nothing. */
export const STREAM_PERIOD_MS = 250

/** The whole status, with a line for each peer, is sent every this many stream periods: once a second. */
export const STATUS_EVERY_PERIODS = 4

/** Bytes that wait for a page that does not read. Beyond this its connection is closed; it may connect again. */
export const MAX_UNSENT_BYTES = 1_048_576

/** Open event streams: a few pages of a few people. */
export const MAX_STREAMS = 16

/** HTTP connections at once: a browser opens six. */
export const MAX_HTTP_CONNECTIONS = 64

/** A command's body in bytes: a name and a peer id. */
export const MAX_BODY_BYTES = 4_096

/** All headers of a request in bytes; Node's own limit is four times this. */
export const MAX_HEADER_BYTES = 4_096

/** Milliseconds for a whole request to arrive: it is one packet. */
export const REQUEST_ARRIVAL_MS = 5_000

/** Bytes of the token that commands need: 256 bits cannot be guessed. */
export const TOKEN_BYTES = 32

// The record of a run, for its report

/** Evaluations, events of each sort, lives of the daemon, and mixes that a record keeps: more than a person reads. */
export const MAX_RECORDED_EVALUATIONS = 512
export const MAX_RECORDED_EVENTS = 300
export const MAX_RECORDED_LIVES = 300
export const MAX_RECORDED_MIXES = 30

/** Points of the return curve that carry all statistics: the first 10 s, in which a small environment is solved. */
export const MAX_EARLY_STATISTICS = 100

/** Peers whose standing and curve are recorded: a table of one page, and 500 kB of curves. */
export const MAX_RECORDED_PEERS = 64

/** Characters of a recorded message. */
export const MAX_RECORDED_TEXT = 1_000

/** Bytes that a record grows by before it is written anew without what is not kept: every half hour in the first day, then seldom. */
export const MAX_RECORD_GROWTH_BYTES = 1_048_576

/** The standing is recorded with every so many `stats` events, each 2 s. */
export const STANDING_EVERY_STATS = 10

/** Bytes of a record that is read: twice what one comes to. */
export const MAX_RECORD_BYTES = 8_388_608

/** Peers named in the progress line: three host names fit beside its figures in a wide terminal. */
export const MAX_NAMES_IN_LINE = 3

/** Metrics from `info` in the line of progress, beside the success rate: a line is for a glance, and `status` has them all. */
export const MAX_INFOS_IN_LINE = 4

// A search

/** Members whose curves are kept: more lines cannot be told apart. */
export const MAX_MEMBERS_KEPT = 48

/** Points of a member's curve: a run scores it about ten times, one without an end more often. All members together fit into 1 MB. */
export const MAX_MEMBER_POINTS = 100

/** The latest copies that are kept: all those of 48 members, which each copy in about half of ten selections. */
export const MAX_COPIES_KEPT = 300

/** The latest copies in the picture of who copied whom: their arrows stay 8 pixels apart on a phone. */
export const MAX_COPIES_DRAWN = 40

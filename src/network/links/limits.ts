/** Limits for maintaining connections: detecting silent ones, closing surplus ones, WebRTC signalling, gossip repair and discovery. */

// Silent connections. Time is counted in periodic checks ("looks"), so that it does not advance while this process is stalled.

/** Milliseconds between two checks of every connection. Heartbeats arrive at least every 2 s, so most checks find new data. */
export const LOOK_MS = 1_000

/** The checks between two pings on an active connection. The fastest reply gives the link's round-trip time (gossipsub/outboxes.ts). */
export const CHECKS_PER_PING = 5

/**
 * A connection without new data is pinged after (open connections / CONNECTIONS_PER_CHECK) checks, so that the total ping rate does not
 * grow with the number of connections. The wait is at most MOST_PATIENT_CHECKS checks, so that a connection still recovers within 5 s after
 * a 5 s outage.
 */
export const CONNECTIONS_PER_CHECK = 4
export const MOST_PATIENT_CHECKS = 5

/**
 * A connection counts as silent after this many checks without data, counted from its ping. Even a congested link replies by the second
 * check.
 */
export const SILENT_CHECKS = 3

/**
 * A connection is closed after this many checks without data, if the peer's machine does not accept a new connection either. Normal
 * redialling then takes over.
 */
export const GONE_CHECKS = 20

/**
 * A connection is closed after this many checks without data, instead of GONE_CHECKS, if the peer's machine accepts connections but the
 * peer does not respond. A process can stall for up to a minute and then resume.
 */
export const STILL_CHECKS = 90

/**
 * Milliseconds for opening a new TCP connection to a silent peer, enough for two SYN attempts. The next try starts immediately, so that the
 * end of an outage is noticed quickly.
 */
export const KNOCK_MS = 2_000

/**
 * Milliseconds that a silent connection gets to recover after its peer has responded on a new connection. If the peer was only stalled,
 * both connections wake at the same moment.
 */
export const LAST_WORD_MS = 300

// Room for newcomers

/**
 * The number of connections that a peer aims to keep: twice what its gossip meshes and averaging partners need. More would add work for
 * every heartbeat, and bring no new information.
 */
export const KEPT_CONNECTIONS = 20

/**
 * A neighbour with this many connections to other peers does not need its connection to us, and will not redial us (TARGET_CONNECTIONS in
 * peer/membership/limits.ts).
 */
export const ENOUGH_CONNECTIONS = 8

/** Milliseconds between two checks of the number of connections. */
export const ROOM_LOOK_MS = 5_000

/**
 * The most peers that are introduced to others at once. Each may dial up to ENOUGH_CONNECTIONS peers, and those handshakes cost everyone
 * CPU time.
 */
export const INTRODUCED_AT_ONCE = 8

/** Milliseconds for which a new connection is not closed to make room, because its peer may be downloading weights. */
export const SETTLING_MS = 30_000

/**
 * A peer that exchanged a request with us within PARTNER_MS is a partner. The connections to the latest KEPT_PARTNERS partners are kept.
 */
export const PARTNER_MS = 60_000
export const KEPT_PARTNERS = 8

/**
 * An introduction gives a neighbour the addresses of other peers. These are the most peers in one introduction, the addresses given for
 * each, and the milliseconds that the receiver spends dialling them before it replies.
 */
export const MAX_INTRODUCED = 8
export const INTRODUCED_ADDRESSES = 2
export const INTRODUCTION_MS = 3_000

/** The rate limit for introductions from one peer. An honest peer sends at most one per ROOM_LOOK_MS. */
export const INTRODUCTION_RATE = { perSecond: 0.25, burst: 4 }

// Signalling between peers that cannot be dialled (browser tabs)

/** Milliseconds between a tab's requests for other tabs, and for how long after its last request a tab is listed as available. */
export const MEETING_LOOK_MS = 5_000
export const MEETING_WAIT_MS = 20_000

/** The number of WebRTC links at which a tab stops making offers. It still accepts offers from other tabs. */
export const MAX_TAB_LINKS = 4

/** The largest signalling message, in bytes. A browser with many network interfaces sends about 3 kB. */
export const MAX_MEETING_BYTES = 16_384

/**
 * Milliseconds to wait for the other side's answer, and again for the link to open. Background tabs get little CPU time on a busy machine.
 */
export const MEETING_MS = 30_000

/**
 * The rate limit for signalling requests from one peer. It allows two per MEETING_LOOK_MS, plus the offers of a whole classroom that joins
 * at once.
 */
export const MEETING_RATE = { perSecond: 2, burst: 30 }

// Repair of gossip links

/** Milliseconds between two checks of the gossip streams. */
export const REPAIR_CHECK_MS = 2_000

/** Milliseconds for which a connection may lack a gossip stream before it is closed and dialled again: opening one takes far less. */
export const HALF_OPEN_MS = 10_000

/** Milliseconds between two repairs of the same peer. */
export const REPAIR_INTERVAL_MS = 30_000

/**
 * The longest random delay between closing a broken connection and redialling, in milliseconds. Both ends notice the same fault, and should
 * not redial at once.
 */
export const REPAIR_JITTER_MS = 2_000

// Discovery

/** Milliseconds between two multicast DNS queries. */
export const DISCOVERY_INTERVAL_MS = 10_000

/** The longest random delay in milliseconds before dialling a discovered peer, because all other peers discover it at the same moment. */
export const DISCOVERY_JITTER_MS = 1_000

/** Milliseconds before a found peer that could not be reached is tried again. */
export const DISCOVERY_RETRY_MS = 30_000

/**
 * The most discovered peers whose last dial time is remembered. The number is bounded because anyone on the local network can announce fake
 * peers.
 */
export const MAX_DISCOVERED = 256

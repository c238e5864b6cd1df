/** Limits on connections that stand: who is silent, what is repaired, who is found: each with its unit and the reason for its value. */

// Silence. Time is counted in looks, so that it stands still while this process does.

/** Milliseconds between two looks at every connection. Beacons come every 2 s or more often, so most looks find that something came. */
export const LOOK_MS = 1_000

/** Looks between two pings of a connection that is not quiet: the shortest answer tells how far away its peer is (gossip/outboxes.ts). */
export const LOOKS_PER_PING = 5

/**
 * A quiet connection is pinged after one look for so many connections, so that pings get no more as connections do. After MOST_PATIENT_LOOKS at the latest:
 * then a gap of 5 s is still mended within 5 s of its end.
 */
export const CONNECTIONS_PER_LOOK = 4
export const MOST_PATIENT_LOOKS = 5

/** Looks without a byte after which a connection is silent: it was pinged at the first, and a full line answers within the second. */
export const SILENT_LOOKS = 3

/** Looks without a byte after which it is given up where its peer's machine does not answer either: redialling goes on without it. */
export const GONE_LOOKS = 20

/** The same where that machine answers, but the peer does not: it stands still for up to a minute, and goes on where it was. */
export const STILL_LOOKS = 90

/** Milliseconds for a socket to a silent peer: two attempts of the kernel. The next one begins at once, so that the end of a gap is seen soon. */
export const KNOCK_MS = 2_000

/** Milliseconds in which a connection that was silent may still speak, once its peer has answered on another: both wake at the same moment. */
export const LAST_WORD_MS = 300

// Room for newcomers

/** Connections that a peer keeps: the mesh of each topic, its partners, and as many again. More cost time for each beacon and tell nothing new. */
export const KEPT_CONNECTIONS = 20

/** A peer with so many others is not alone without us, and does not dial us again (TARGET_CONNECTIONS of peer/membership/limits.ts). */
export const ENOUGH_CONNECTIONS = 8

/** Connections above which released peers are hung up, too. They cannot say how many others they have; one that comes back needed ours. */
export const CROWDED_CONNECTIONS = 40

/** Milliseconds between two looks at the number of connections. */
export const ROOM_LOOK_MS = 5_000

/** Peers that are introduced at a time: each connects to up to ENOUGH_CONNECTIONS others, and handshakes take time of all. */
export const INTRODUCED_AT_ONCE = 8

/** Milliseconds in which nobody hangs up on a newcomer: it may be downloading weights. */
export const SETTLING_MS = 30_000

/** Peers that were asked something or asked us in the last minute are partners; the latest few are kept. */
export const PARTNER_MS = 60_000
export const KEPT_PARTNERS = 8

/** Milliseconds for which a peer is kept that came back soon after we hung up. */
export const RETURNED_MS = 600_000

/** Peers that one is told of at a time, addresses of each, and milliseconds in which it connects to them before it answers. */
export const MAX_INTRODUCED = 8
export const INTRODUCED_ADDRESSES = 2
export const INTRODUCTION_MS = 3_000

/** Introductions taken from one peer: it looks every ROOM_LOOK_MS. */
export const INTRODUCTION_RATE = { perSecond: 0.25, burst: 4 }

// Meetings of peers that nobody can dial

/** Milliseconds between two looks for others, and for which one that has asked can be met. */
export const MEETING_LOOK_MS = 5_000
export const MEETING_WAIT_MS = 20_000

/** Lines that one looks for. Others may make more. */
export const MAX_LINES = 4

/** Bytes of what two say to each other before they have a line: a browser with many network cards says 3 kB. */
export const MAX_MEETING_BYTES = 16_384

/** Milliseconds for the words of the other side, and again for the line: hidden pages get little time on a busy machine. */
export const MEETING_MS = 30_000

/** Questions taken from one peer: two every MEETING_LOOK_MS, and offers of a whole class that comes at once. */
export const MEETING_RATE = { perSecond: 2, burst: 30 }

// Repair of gossip links

/** Milliseconds between two looks at the gossip links. */
export const REPAIR_CHECK_MS = 2_000

/** Milliseconds for which a connection may lack a gossip stream before it is closed and dialled again: opening one takes far less. */
export const HALF_OPEN_MS = 10_000

/** Milliseconds between two repairs of the same peer. */
export const REPAIR_INTERVAL_MS = 30_000

/** Milliseconds, at most, between closing and dialling again, at random: both ends notice the same fault. */
export const REPAIR_JITTER_MS = 2_000

// Discovery

/** Milliseconds between two questions on the local network. */
export const DISCOVERY_INTERVAL_MS = 10_000

/** Milliseconds, at most, before a peer that was found is dialled, at random: a new peer is found by all others in the same moment. */
export const DISCOVERY_JITTER_MS = 1_000

/** Milliseconds before a found peer that could not be reached is tried again. */
export const DISCOVERY_RETRY_MS = 30_000

/** Found peers that are remembered with their last attempt. Anyone on the local network can invent them. */
export const MAX_DISCOVERED = 256

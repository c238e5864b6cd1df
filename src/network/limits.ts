/**
 * Limits and timeouts of the libp2p network. Every bound that matters is set here, and not left to a library's default.
 *
 * A neighbour is a directly connected peer. A snapshot is a large gossip message with a peer's model parameters, and a copy is one snapshot
 * sent to one neighbour. A peer's heartbeat is its periodic status message; a gossipsub heartbeat is that library's maintenance tick.
 */

// Connections

/**
 * The most open connections. A peer normally keeps far fewer (links/limits.ts); the rest is for many peers that join at once and know no
 * other peer yet.
 */
export const MAX_CONNECTIONS = 64

/**
 * Extra connections that are accepted beyond MAX_CONNECTIONS, after which others are closed. A peer that arrives when we are full can thus
 * still join.
 */
export const MAX_EXCESS_CONNECTIONS = 16

/** Inbound connections accepted per second from one host. libp2p's default of 5 would refuse most of a swarm that starts on one machine. */
export const INBOUND_CONNECTIONS_PER_SECOND = 64

/** Inbound connections that have not finished their handshake: as many as may arrive in one second. */
export const MAX_PENDING_INBOUND = 64

/** The most connections that the kernel queues for us to accept: enough for a whole swarm to connect at once, twice. */
export const LISTEN_BACKLOG = 128

/**
 * The most concurrent dials, and the most queued ones. Handshakes cost CPU time on the main thread, and at most MAX_CONNECTIONS dials are
 * useful.
 */
export const MAX_PARALLEL_DIALS = 16
export const MAX_QUEUED_DIALS = 128

/** The most addresses that are stored and tried for one peer: enough for a few interfaces with IPv4 and IPv6. */
export const MAX_ADDRESSES_PER_PEER = 16

/**
 * Milliseconds for a dial to set up its socket, encryption and multiplexer. Together with identify, this stays below the 10 s that a user
 * will wait.
 */
export const DIAL_TIMEOUT_MS = 5_000

/** Milliseconds that a dial to one of a peer's addresses runs alone before the next address is tried in parallel. [RFC 8305, section 5] */
export const HEAD_START_MS = 250

/**
 * libp2p's own dial timeout, in milliseconds. Unlike DIAL_TIMEOUT_MS it keeps counting while our event loop is stalled, so it is set high
 * enough not to fire first.
 */
export const DIAL_BACKSTOP_MS = 15_000

/**
 * Milliseconds for probing an address after a dial failed without a clear cause. A program with another protocol replies within one round
 * trip.
 */
export const PROBE_TIMEOUT_MS = 1_000

/** How many times to dial a libp2p peer that disconnects during the handshake. It may only be busy for a moment. */
export const DIAL_ATTEMPTS = 3

/** Milliseconds for exchanging agent versions (identify) on a new connection. */
export const IDENTIFY_TIMEOUT_MS = 4_000

/**
 * If a peer disconnects after at least this many milliseconds of identify, it timed out waiting for our identity. A deliberate refusal
 * takes only one round trip.
 */
export const IDENTIFY_LATE_MS = 3_000

/**
 * Milliseconds that an existing connection has to respond when another process connects with the same peer id. Without this check, a
 * machine that restarts after a power cut would have to wait until its old connection timed out. The new process's first request is delayed
 * by this long, which is within that request's 5 s timeout.
 */
export const TWIN_ANSWER_MS = 3_000

/**
 * Milliseconds for an inbound handshake, and for negotiating a stream's protocol. A slow handshake occupies one of the MAX_PENDING_INBOUND
 * slots.
 */
export const HANDSHAKE_TIMEOUT_MS = 5_000

/** Milliseconds for a connection to close gracefully. All connections close in parallel, and stopping must finish within 1 s. */
export const CLOSE_TIMEOUT_MS = 300

/**
 * Milliseconds of inactivity after which a socket is always closed. This is longer than a stalled peer is tolerated (STILL_CHECKS in
 * links/limits.ts).
 */
export const SOCKET_SILENCE_MS = 120_000

/** The most unanswered inbound pings on one connection. They pile up while this process stalls. */
export const MAX_PINGS = 8

// Streams

/**
 * The most streams per connection in each direction: two for gossip, one each for identify and ping, MAX_REQUESTS_PER_PEER for each of two
 * busy request protocols, and some spare.
 */
export const MAX_STREAMS = 64

/** The most streams that may arrive before their connection is ready to handle them. */
export const MAX_EARLY_STREAMS = 10

/** The most concurrent requests per protocol, connection and direction. A download fetches only a few ranges at a time. */
export const MAX_REQUESTS_PER_PEER = 16

/** The most gossip streams per connection in each direction: the current one, and its replacement while it closes. */
export const MAX_GOSSIP_STREAMS = 2

/**
 * A stream's initial receive window, in bytes. It is not negotiated, so every peer must use the same value. The yamux specification says
 * 256 KiB.
 */
export const STREAM_WINDOW_BYTES = 262_144

/** The most unread bytes on one stream before it is reset: twice the largest window. */
export const MAX_READ_BUFFER_BYTES = 2_097_152

/**
 * The most unsent bytes on one request stream before it is reset. Writers respect backpressure after every REQUEST_PIECE_BYTES, so only a
 * bug reaches this limit.
 */
export const MAX_WRITE_BUFFER_BYTES = 2_097_152

/** Milliseconds between the multiplexer's keep-alive pings. The first ping measures the round trip that yamux uses to grow its windows. */
export const KEEP_ALIVE_MS = 30_000

/** The largest identify message, in bytes. It holds a key, a signed record, and one peer's addresses and protocols. */
export const MAX_IDENTIFY_BYTES = 8_192

/**
 * Bytes of discarded encryption buffers after which a young-generation garbage collection is triggered, which takes about a millisecond. A
 * buffer that survives two such collections is promoted, and only a full collection frees it, so a low threshold also has a cost. With 8
 * peers, three parameter exchanges of 4 MB took 0.22 s of CPU time each with a threshold of 6 MiB, 0.20 s with this value, and 0.21 s with
 * 40 MiB (medians of two runs of 12, with heap growth allowed; see util/garbage.ts).
 */
export const ENCRYPTION_GARBAGE_BYTES = 16_777_216

// Requests

/**
 * Bytes written to a stream before checking for backpressure. With the multiplexer's 12-byte header they exactly fill two Noise messages;
 * one more byte would need a third. This is half of the initial window, so the next piece can be in flight while the receiver reads the
 * previous piece.
 */
export const REQUEST_PIECE_BYTES = 2 * 65_519 - 12

/**
 * Milliseconds to wait for the first byte of a request or response. After that, the transfer must keep making progress. Lodestar, an
 * Ethereum client built on libp2p, also allows 5 s.
 */
export const FIRST_BYTE_TIMEOUT_MS = 5_000

/** The number of consecutive timers that a deadline is divided into. A stall of our own event loop then uses up at most one of them. */
export const DEADLINE_SLICES = 10

// Gossip

/** The largest gossip message in bytes, whatever its topic allows. Larger parameter frames cannot be gossiped. */
export const MAX_GOSSIP_MESSAGE_BYTES = 1_048_576

/**
 * The largest gossipsub RPC frame, in bytes. A frame can bundle several messages (in reply to IWANT), and a frame over the receiver's limit
 * closes the stream. The sender's encoder rejects frames over 4 MiB, so an honest neighbour never exceeds this limit. Each message is
 * checked against its topic's limit afterwards.
 */
export const MAX_GOSSIP_FRAME_BYTES = 4_194_304

/**
 * The most message data in a frame that we send, in bytes; a longer reply is split. The rest of the frame is left for signatures, and for
 * the control messages that gossipsub adds.
 */
export const GOSSIP_FRAME_DATA_BYTES = MAX_GOSSIP_FRAME_BYTES / 2

/**
 * The most reply frames that may wait for one neighbour. A longer queue means that the neighbour requests messages faster than it reads
 * them. Further frames are then written directly to its stream, which closes at MAX_GOSSIP_BACKLOG_BYTES.
 */
export const MAX_WAITING_GOSSIP_FRAMES = 32

/** The most unsent gossip for one neighbour, in bytes, before its stream is closed and repaired. It is two of the largest frames. */
export const MAX_GOSSIP_BACKLOG_BYTES = 8_388_608

/**
 * Messages up to this many bytes, such as a peer's heartbeats, are sent without congestion control. Larger ones count as snapshots of
 * parameters. Gossipsub's own control messages in flight total less than this.
 */
export const SMALL_MESSAGE_BYTES = 2_048

/**
 * The bytes of small messages that may be in flight to one neighbour before it is skipped: the heartbeats of about 30 peers. Newer
 * heartbeats replace the ones that it misses.
 */
export const OUTBOX_BACKLOG_BYTES = 32_768

/**
 * A copy of a snapshot is late if the neighbour has not acknowledged it within OUTBOX_ROUND_TRIPS idle round trips plus OUTBOX_GRACE_MS.
 * For scale, a CartPole snapshot takes 300 ms at 1 Mbit/s. A link is slow if half of the last OUTBOX_MEMORY copies were late, and one late
 * copy then stops further ones. Other links tolerate more, because either event loop may just be busy: they stop at OUTBOX_LATE_COPIES late
 * copies.
 */
export const OUTBOX_ROUND_TRIPS = 1.5
export const OUTBOX_GRACE_MS = 150
export const OUTBOX_MEMORY = 8
export const OUTBOX_LATE_COPIES = 3

/**
 * A delay is blamed on a stalled neighbour, and not on our uplink, if the copy has taken longer than both OUTBOX_STILL_MS and
 * OUTBOX_STILL_TIMES the latest delivery time. Before any copy has arrived, that delivery time is assumed to be OUTBOX_PATIENCE_MS.
 */
export const OUTBOX_STILL_MS = 1_000
export const OUTBOX_STILL_TIMES = 4
export const OUTBOX_PATIENCE_MS = 2_500

/**
 * If a copy takes longer than OUTBOX_SHARED_MS, several senders may be sharing the neighbour's link, and this peer pauses sending to it.
 * The number of senders is estimated as the delivery time divided by the second-fastest of the last OUTBOX_LONG_MEMORY deliveries, and is
 * at most OUTBOX_MOST_SHARERS. The mean pause is (OUTBOX_PROBE + OUTBOX_REST (senders - 1)) times the delivery time. OUTBOX_PROBE ensures
 * some pause in any case, because a link's true speed shows only while few peers send. In a simulation with 8 senders and 1 Mbit/s, copies
 * take 0.9 s instead of 2.4 s, and the link is busy 90 % of the time.
 */
export const OUTBOX_SHARED_MS = 500
export const OUTBOX_REST = 2
export const OUTBOX_PROBE = 0.2
export const OUTBOX_LONG_MEMORY = 32
export const OUTBOX_MOST_SHARERS = 4

/**
 * Snapshot bytes per millisecond (32 Mbit/s) that all connected browser tabs share equally, because the tabs in a classroom share one
 * wireless link. If there are only a few tabs, each gets every snapshot.
 */
export const TABS_BYTES_PER_MS = 4_000

/**
 * The window for measuring network load, in milliseconds. The load compares the snapshot bytes that this peer sent with the bytes that it
 * would have sent without congestion.
 */
export const LOAD_WINDOW_MS = 60_000

/**
 * Milliseconds between gossipsub heartbeats, which is the longest that a new neighbour waits to join the mesh. It is half of libp2p's
 * default, which small swarms can afford.
 */
export const HEARTBEAT_MS = 500

/**
 * For how many gossipsub heartbeats a message is kept for neighbours that missed it (3 s), and announced to them (2 s). Both are short
 * because the next snapshot makes older ones useless.
 */
export const HISTORY_HEARTBEATS = 6
export const HISTORY_GOSSIP_HEARTBEATS = 4

/** Milliseconds for which a message counts as seen: the specification's 2 minutes. */
export const SEEN_MS = 120_000

/**
 * The gossipsub mesh sizes D (target), D_lo, D_hi, D_score (kept for their score), D_out (outbound connections) and D_lazy (peers that get
 * announcements). The values are the specification's.
 */
export const MESH_DEGREE = 6
export const MESH_DEGREE_LOW = 4
export const MESH_DEGREE_HIGH = 12
export const MESH_DEGREE_SCORE = 4
export const MESH_DEGREE_OUTBOUND = 2
export const MESH_DEGREE_LAZY = 6

/**
 * Messages up to this many bytes (heartbeats, and snapshots of small networks) go from their publisher directly to every neighbour. Among
 * fully connected peers, each then gets one copy; over the mesh, each would receive and send three. Larger messages go to the mesh, filled
 * up to MESH_DEGREE with other subscribers, and are forwarded from there, because a publisher cannot send 64 copies of a large snapshot.
 */
export const FLOOD_MESSAGE_BYTES = 65_536

/**
 * With up to this many subscribers, large messages also go directly to every neighbour. The publisher sends at most 12 copies, and no peer
 * needs to forward any.
 */
export const FLOOD_SUBSCRIBERS = 12

/**
 * Milliseconds by which the forwarding of a message over FLOOD_MESSAGE_BYTES is delayed, so that neighbours that already have it can say so
 * (IDONTWANT). Local delivery is not delayed.
 */
export const FORWARD_HOLD_MS = 50

/**
 * Limits on the queueing delay, in milliseconds, for a neighbour that receives some peers' messages only through this peer. Above
 * `forwarded`, no more messages are forwarded to that neighbour. Above `own`, the link also counts as congested for this peer's own
 * messages. The gap reserves bandwidth for those, however much there is to forward.
 */
export const DEPENDENT_QUEUE_MS = { forwarded: 400, own: 1_500 }

/** The most milliseconds that a slow or distant link adds to the delay of forwarding. Gossipsub forgets an IDONTWANT after 3 s. */
export const MOST_WAY_MS = 900

/**
 * For messages up to FLOOD_MESSAGE_BYTES, IDONTWANT (gossipsub's "I already have this message") is sent in batches every DISCLAIM_MS.
 * Forwarding is delayed by at least that long, plus DISCLAIM_WAY_MS for the neighbours' batches to arrive. The delay affects only peers
 * without a direct connection to the publisher. With 8 connected peers learning CartPole, each receives 65 gossipsub frames a second. Using
 * the mesh, with one IDONTWANT per snapshot and neighbour, it would receive 190.
 */
export const DISCLAIM_MS = 200
export const DISCLAIM_WAY_MS = 100

/**
 * Replaces DISCLAIM_MS on a heartbeat topic with at least CROWDED_SUBSCRIBERS neighbours, as in any larger swarm. With DISCLAIM_MS,
 * receiving ten peer heartbeats a second would cause twenty IDONTWANT packets a second. A message may be held for two of these intervals,
 * which must end before gossipsub forgets an IDONTWANT, after HISTORY_HEARTBEATS times HEARTBEAT_MS.
 */
export const CROWDED_DISCLAIM_MS = 1_000
export const CROWDED_SUBSCRIBERS = 8

/**
 * Milliseconds within which an announced message must arrive after we request it: the specification's 3 s, plus our own forwarding delay.
 */
export const FETCH_MS = 3_000 + 2 * CROWDED_DISCLAIM_MS

/**
 * The memory for one neighbour's subscriptions, in bytes. Each costs its topic name plus 1 KiB, so there is room for about 50. A peer uses
 * only a handful.
 */
export const MAX_SUBSCRIPTION_BYTES = 65_536

/**
 * The most entries decoded from one gossipsub frame: subscriptions, messages, control messages of each kind, message ids in each of those,
 * and peers.
 */
export const MAX_FRAME_SUBSCRIPTIONS = 64
export const MAX_FRAME_MESSAGES = 1_024
export const MAX_FRAME_CONTROLS = 64
export const MAX_FRAME_MESSAGE_IDS = 1_024
export const MAX_FRAME_PEERS = 0

/**
 * Gossipsub peer scores. Nothing raises a score. A message that has a bad signature, or that its topic's validator rejects, lowers the
 * score of the neighbour that sent it. n such messages cost REJECT_WEIGHT * n^2, and n is multiplied by REJECT_DECAY every second (a
 * half-life of 34 s). One invalid message removes the neighbour from the mesh, two stop our publications and announcements to it, and after
 * three we ignore it.
 */
export const REJECT_WEIGHT = -10
export const REJECT_DECAY = 0.98
export const GOSSIP_THRESHOLD = -10
export const PUBLISH_THRESHOLD = -30
export const GRAYLIST_THRESHOLD = -80

/**
 * How many protocol violations by a neighbour are tolerated before they lower its score. Examples are a GRAFT that crossed our PRUNE, and
 * an announced message that never arrived.
 */
export const FORGIVEN_SLIPS = 6

/** Milliseconds for which the score of a peer that left is kept. */
export const SCORE_MEMORY_MS = 600_000

// Relays. A relayed connection carries only control messages, never parameters.

/** The most reservations that a relay accepts: half of its connections. */
export const MAX_RESERVATIONS = 32

/** Milliseconds for which a relay reservation lasts without renewal: an hour, as in other implementations. */
export const RESERVATION_MS = 3_600_000

/**
 * The most bytes (both directions together) and milliseconds of one relayed connection. These are libp2p's defaults. In that time, the two
 * peers' heartbeats use two thirds of the bytes.
 */
export const MAX_CIRCUIT_BYTES = 131_072
export const MAX_CIRCUIT_MS = 120_000

/** Relayed connections that one peer may ask a relay for at a time, and that may come in through one relay. */
export const MAX_CIRCUITS_PER_PEER = 4
export const MAX_CIRCUITS_PER_RELAY = 16

/** The number of relay reservations that a peer behind NAT makes: one, and a spare in case that relay leaves. */
export const RELAYS_WANTED = 2

/** If this peer still does not know after this many milliseconds whether it is reachable, it asks for relay reservations anyway. */
export const RELAY_PATIENCE_MS = 10_000

/** The most addresses that are tried for a new direct connection to a peer whose current connection is relayed or silent. */
export const MAX_UPGRADE_ADDRESSES = 4

/** The number of hole-punching attempts, and the milliseconds for each. [DCUtR specification] */
export const PUNCH_ROUNDS = 3
export const PUNCH_ROUND_MS = 5_000

/**
 * The most external addresses of this peer, as observed by peers that it dialled, that it offers for hole punching. This is enough for one
 * or two NATs.
 */
export const MAX_OBSERVED = 4

/**
 * The reachability check (dial-back): the most ports in one request, the milliseconds for dialling all of them, and the milliseconds
 * between requests.
 */
export const MAX_DIAL_BACK_PORTS = 4
export const DIAL_BACK_TIMEOUT_MS = 4_000
export const DIAL_BACK_AGAIN_MS = 60_000

/** Rate limits for dial-backs, per peer and in total. Each dial-back costs a handshake. */
export const DIAL_BACK_RATE = { perSecond: 1 / 30, burst: 2 }
export const TOTAL_DIAL_BACK_RATE = { perSecond: 1, burst: 8 }

// Rate limits. `perSecond` is the sustained rate, and `burst` is how many are allowed at once.

/**
 * New streams on one connection; exceeding the rate closes the connection. An honest downloader, throttled by REQUEST_RATE, opens at most
 * 400 a second.
 */
export const STREAM_RATE = { perSecond: 1_000, burst: 2_000 }

/** yamux pings on one connection. Each costs a reply, and an honest peer sends at most about one a second (links/silence.ts). */
export const PING_RATE = { perSecond: 2, burst: 20 }

/**
 * Requests from one peer, and from all peers together. Each costs about 1 ms on the main thread. Excess requests are delayed. A download
 * fetches 63 KiB per request, so 400 requests a second allow 25 MiB/s.
 */
export const REQUEST_RATE = { perSecond: 400, burst: 800 }
export const TOTAL_REQUEST_RATE = { perSecond: 800, burst: 1_600 }

/**
 * Milliseconds that a rate-limited request may be delayed before it is refused. This is below FIRST_BYTE_TIMEOUT_MS, so that the requester
 * is still waiting.
 */
export const MAX_REQUEST_WAIT_MS = 2_000

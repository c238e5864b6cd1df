/** Limits of creating and joining, of downloads and of serving them: each with its unit and the reason for its value. */

/** A frozen snapshot is kept this long for the joiner that asked for it. */
export const FROZEN_SNAPSHOT_MS = 60_000

/** Snapshots served at once: each holds a copy of the model. */
export const MAX_DOWNLOADS_SERVED = 2

/** From dialling an address to the manifest that its peer sends: dialling and naming versions take up to 9 s, a person waits for 10. */
export const ANSWER_TIMEOUT_MS = 8_000

/** Times that a joiner goes to a peer which closes the connection at once, and milliseconds between two: a full peer has places again within seconds. */
export const KNOCKS = 5
export const KNOCK_AGAIN_MS = 1_500

/** A peer without a run gets this long to finish its own joining, asked once per retry. */
export const NO_RUN_MS = 5_000
export const NO_RUN_RETRY_MS = 500

/** A peer that goes on from a checkpoint looks this long for one that is ahead before it trains: an unreachable address takes 5 s to be given up. */
export const CATCH_UP_TIMEOUT_MS = 5_000

/** A whole join: addresses dialled, manifest read, first source peer found, beside the time to freeze a snapshot. Half of it per address is plenty on any link that can average. */
export const JOIN_TIMEOUT_MS = 30_000

/** Authors whose beacons a joiner keeps to compare its source peer's snapshot with: a median of so many is not moved by a few. */
export const MAX_BEACONS_COMPARED = 64

/** A snapshot that was adopted before others' beacons were heard is compared with them this much later: after two beacons of each peer. */
export const ARRIVAL_CHECK_MS = 5_000

/** A peer that was met through a relay gets this long to be reached directly before a joiner gives up: two rounds of punching, five seconds each. */
export const DIRECT_TIMEOUT_MS = 10_000
export const DIRECT_POLL_MS = 100

/** Waiting for a source peer that is busy. */
export const BUSY_RETRY_MS = 500

/** Bytes of a snapshot that a busy machine copies and hashes twice in a second, at least. An idle one does twenty times as many. */
export const FREEZE_BYTES_PER_SECOND = 8_388_608

/** A download of `bytes` may take 30 s plus one second per MiB. */
export const DOWNLOAD_BASE_MS = 30_000
export const DOWNLOAD_BYTES_PER_SECOND = 1_048_576

/** Ranges of a download that are asked for at once, at most: 504 KiB keep DOWNLOAD_BYTES_PER_SECOND where a request takes half a second. */
export const MOST_RANGES_AT_ONCE = 8

/** One more is asked for at once after so many answers in a row that took less than so many milliseconds. A slower one halves the number. */
export const QUICK_RANGES = 16
export const QUICK_RANGE_MS = 1_000

/** Times that a joiner asks again for a range, or a snapshot, after a reset: while one side stands still for seconds, requests and connections are given up. */
export const RESET_RETRIES = 2

/** Memory that one parameter takes in a peer: parameters, gradient, two moments, snapshots, a frozen copy and messages, 4 bytes each. */
export const BYTES_PER_PARAMETER = 48

/** The same in the daemon of a training loop, which also keeps the loop's last values and the mixes that it has not taken yet: 70 to 100 were measured. */
export const BYTES_PER_PROGRAM_PARAMETER = 100

/** Memory of a peer beside its parameters, in bytes: code, threads and sockets take about 200 MiB, and garbage up to 256 MiB before it is collected. */
export const PROCESS_BYTES = 536_870_912

/** Bytes more for each parameter where two moments travel: the learner's snapshot, a copy, our message and theirs, what it decodes to, and the difference. */
export const BYTES_OF_TRAVELLING_MOMENTS = 2 * 6 * 4

/** What a snapshot may hold beside its parameters: a header and normalisers (an Atari frame's moments are 441 KiB). */
export const REPLICA_OVERHEAD_BYTES = 1_048_576

/** A busy source peer gets this long before another one is asked; serving a small model takes less. */
export const BUSY_PATIENCE_MS = 2_000

/** How long the creator at a rendezvous may take from listening to having a run: it starts its simulators and times them meanwhile. */
export const CREATING_MS = 300_000

/**
 * Size limits of the messages and files that peers exchange. A manifest holds the settings that all peers of a run share. A replica is one
 * peer's copy of the model; a frame is a message with its parameters, and a snapshot is the copy that a joining peer downloads. A heartbeat
 * is a peer's periodic status message.
 */

/** The largest manifest, in bytes. A manifest holds only settings: a preset encodes to about 1 KiB. */
export const MAX_MANIFEST_BYTES = 65_536

/** The most bytes of an edit. It lists the same files as a manifest, in JSON instead of CBOR. */
export const MAX_EDIT_BYTES = 2 * MAX_MANIFEST_BYTES

/** The largest manifest of a custom training loop, in bytes. It lists every tensor in about 100 bytes, so there is room for 5,000. */
export const MAX_PROGRAM_MANIFEST_BYTES = 524_288

/**
 * The deepest nesting in a manifest, which bounds the decoder's recursion. The network needs 6 levels; the rest is for environment options.
 */
export const MAX_MANIFEST_DEPTH = 8

/** The longest name or id in a manifest, in characters. Each is printed on one terminal line. */
export const MAX_MANIFEST_TEXT = 200

/**
 * The longest description of the observation and action spaces in a manifest, in characters of JSON. That is enough for about 400
 * subspaces, and leaves room for the manifest's list of files and its network architecture.
 */
export const MAX_MANIFEST_SPACES = 16_384

/** The longest edge list of the graph that says which peers average with each other, in characters. It is half of the manifest's limit. */
export const MAX_MANIFEST_EDGES = 32_768

/**
 * The largest heartbeat, in bytes: 604 of fixed fields (512 of them the sketch) and about ten addresses. It is small because every peer
 * sends one every few seconds.
 */
export const MAX_HEARTBEAT_BYTES = 1_024

/** The most addresses in a heartbeat, and the longest address in characters. A multiaddr with a DNS name and a peer id fits. */
export const MAX_HEARTBEAT_ADDRESSES = 16
export const MAX_ADDRESS_CHARACTERS = 255

/**
 * The number of values in a heartbeat's sketch, a random projection of the parameters. 256 values estimate the distance between two
 * replicas with a standard error of about 4 %.
 */
export const SKETCH_BUCKETS = 256

/**
 * The most parameters in a model: 256 MiB of float32. The 32-bit WebAssembly memory must also hold optimiser moments and copies of the
 * policy.
 */
export const MAX_PARAMETERS = 67_108_864

/**
 * The most normalisers in a frame or snapshot (observations and rewards, with room to spare), and the most values in one normaliser.
 * Atari's 84 x 84 x 4 observation has 28,224.
 */
export const MAX_NORMALISERS = 8
export const MAX_NORMALISER_VALUES = 65_536

/**
 * The largest response in a download of a manifest or snapshot (state.ts), in bytes, including its header. It also limits the requests of a
 * pairwise exchange. With encryption and framing, it fits in one Noise message of 65,535 bytes.
 */
export const MAX_RESPONSE_BYTES = 65_000

/** The largest request for a manifest, a snapshot or experience, in bytes. The longest one holds a digest, an offset and a length. */
export const MAX_REQUEST_BYTES = 256

/** The most bytes of a download that are requested at once: 63 KiB, so that the response stays below MAX_RESPONSE_BYTES. */
export const RANGE_BYTES = 64_512

/**
 * The most bytes of a frame that a pairwise exchange requests at once (1 MiB). Ranges are large because opening a stream costs both sides
 * about as much as sending 64 KiB. That is safe, since only the current exchange partner may request them.
 */
export const EXCHANGE_RANGE_BYTES = 1_048_576
/** The largest response to such a request, with its header. */
export const MAX_EXCHANGE_RESPONSE_BYTES = EXCHANGE_RANGE_BYTES + 64

/** A download counts as progressing while PROGRESS_BYTES arrive every PROGRESS_MS, which is 64 KiB/s. The final piece may be smaller. */
export const PROGRESS_BYTES = 327_680
export const PROGRESS_MS = 5_000

/** The most chunk digests in a snapshot offer: 1,024 digests of 32 bytes fill half a response. Larger snapshots use larger chunks. */
export const MAX_CHUNKS = 1_024

/**
 * The smallest fraction of the coordinates that a `subset` codec may send. Below this, each coordinate is averaged too rarely to keep
 * replicas together.
 */
export const MIN_SUBSET_FRACTION = 0.001

/** The most fragments of a `fragment` codec. The largest model needs 4,096 to fit in frames of 64 KiB. */
export const MAX_FRAGMENTS = 4_096

/**
 * The most addresses in an invite token: a few each for the inviting peer and two others, so that the token still works if one peer leaves.
 */
export const MAX_INVITATION_ADDRESSES = 8

/** The longest invite token, in characters. Eight DNS addresses of eight peers take 2,100; most tokens have fewer than 200. */
export const MAX_INVITATION_CHARACTERS = 4_096

/** The length of an invite token's checksum, in bytes. It misses one corrupted token in four billion. */
export const INVITATION_CHECK_BYTES = 4

/** The pre-shared key of a private swarm, in bytes. [libp2p specs, pnet] */
export const SWARM_KEY_BYTES = 32

/** The largest header of a safetensors file, in bytes. It holds a manifest in base64, and about 100 bytes per tensor. */
export const MAX_TENSOR_HEADER_BYTES = 4_194_304

/** The most tensors in one file. A network has a few dozen, and a saved learner a few hundred. */
export const MAX_TENSORS = 16_384

/**
 * The most payload bytes per parameter. In the sum, 5 covers any codec: int8 needs 1 per value and a 4-byte scale per tensor, and a tensor
 * has at least one value. 2 * 4 covers two float32 optimiser moments. 8 covers the optimiser's step count, even in a model with a single
 * parameter.
 */
export const MAX_PAYLOAD_BYTES_EACH = 5 + 2 * 4 + 8

/** The largest parameter frame, in bytes: payload, normalisers and header. */
export const MAX_FRAME_BYTES = MAX_PAYLOAD_BYTES_EACH * MAX_PARAMETERS + MAX_NORMALISERS * (16 * MAX_NORMALISER_VALUES + 16) + 1_024

/**
 * The most ids of finished pairwise exchanges (exchange.ts) in a `settled` message, and in an `open` message, which has less room because
 * it also carries a frame.
 */
export const MAX_SETTLED = 256
export const MAX_SETTLED_WITH_OPEN = 16

/**
 * The largest response with experience, in bytes: a rollout of a small environment, or a few hundred transitions. Larger responses would
 * delay the heartbeats queued behind them.
 */
export const MAX_EXPERIENCE_BYTES = 262_144

/**
 * The largest magnitude of a value in a shared observation or continuous action. Normalised values are below 100, and raw ones are below
 * 10,000 in every known environment.
 */
export const MAX_EXPERIENCE_VALUE = 1e6

/** The secret of a run, in bytes: 128 bits cannot be guessed, and add 22 characters to an invite token. */
export const RUN_SECRET_BYTES = 16

/** The longest peer name in UTF-16 code units, which is enough for a host name, and the bytes that any such name needs in UTF-8. */
export const MAX_PEER_NAME_LENGTH = 64
export const PEER_NAME_BYTES = 3 * MAX_PEER_NAME_LENGTH

/** The largest credential (a peer's proof that it has the run's secret), in bytes. It needs 233; the rest is room for later fields. */
export const MAX_CREDENTIAL_BYTES = 512

/**
 * The largest receive window of a stream, in bytes: one gossip message. yamux would grow it to 16 MiB. A stream carries at most this much
 * in one round trip.
 */
export const MAX_STREAM_WINDOW_BYTES = 1_048_576

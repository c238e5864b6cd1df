/**
 * Limits of the list of a custom environment's files and their digests. The list is stored in the run's manifest (the settings that all its
 * peers share), so that peers can check that they have the same files.
 */

/** The hex digits of a SHA-256 that are kept for a file. 64 bits are enough to detect accidental differences. */
export const DIGEST_DIGITS = 16

/**
 * The bytes read from a file at a time, so that a large data set is never in memory at once. A zero byte in the first chunk marks the file
 * as binary.
 */
export const DIGEST_CHUNK_BYTES = 1_048_576

/**
 * The largest file list in a manifest, in bytes: a quarter of a manifest's limit, or about 400 names. In a longer list, whole folders are
 * collapsed to one entry each.
 */
export const LIST_BYTES_MAX = 16_384

/** The longest listed name, in characters. This is the limit for any text in a manifest (MAX_MANIFEST_TEXT). */
export const NAME_CHARACTERS_MAX = 200

/** The most files below a folder given to `--include`. Hashing this many takes seconds, and more suggest a wrong path. */
export const INCLUDED_FILES_MAX = 200_000

/** The most file names of one kind that a message shows, so that the message stays readable. */
export const SHOWN_NAMES_MAX = 5

/**
 * The time allowed for importing, creating, resetting and closing a custom JavaScript environment, to find out which files it uses, in
 * milliseconds. Slow simulators start within a minute.
 */
export const TRACKING_MS = 120_000

/**
 * The attempts at finding out which files a custom JavaScript environment uses. Training survives an environment that fails occasionally,
 * so one failure here must not keep the run from starting.
 */
export const TRACKING_ATTEMPTS = 3

/**
 * The most files and bytes of a folder that counts whole because the environment lists it. Copying and hashing that much takes about a
 * minute, and a larger data set should move only if its user asks.
 */
export const LISTED_FILES_MAX = 20_000
export const LISTED_BYTES_MAX = 1_073_741_824

/**
 * If an environment's argument names a file, peers compare the file's digest instead of its path, provided that the file has at most this
 * many bytes. Level and robot files are smaller, and reading this much takes half a second.
 */
export const FILE_ARGUMENT_BYTES_MAX = 268_435_456

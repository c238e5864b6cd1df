/** Limits of an environment's list of files: each with its unit and the reason for its value. */

/** Hex digits of a SHA-256 that stand for a file: 64 bits tell accidents apart. */
export const DIGEST_DIGITS = 16

/** Bytes of a file that are read at a time, and searched for a zero byte to tell text from binary data: a large data set is never in memory whole. */
export const DIGEST_CHUNK_BYTES = 1_048_576

/** Bytes of the list in a manifest: a quarter of what a manifest may have, about 400 names. A longer list has one entry for each folder. */
export const LIST_BYTES_MAX = 16_384

/** Characters of a listed name: what a manifest allows (MAX_MANIFEST_TEXT). */
export const NAME_CHARACTERS_MAX = 200

/** Files below the folders of `--include`: digesting this many takes seconds, and more are likely a wrong path. */
export const INCLUDED_FILES_MAX = 200_000

/** Names of one kind that a message shows: it stays a sentence. */
export const SHOWN_NAMES_MAX = 5

/** Milliseconds in which a module is imported, created, reset and closed to find its files: slow simulators start within a minute. */
export const TRACKING_MS = 120_000

/** How often that is tried: a run survives an environment that fails now and then, and so must this. */
export const TRACKING_ATTEMPTS = 3

/** Forms in which a release may have digested a text: as it is here, and with LF or CRLF, each with and without a byte-order mark. */
export const EARLIER_FORMS = 5

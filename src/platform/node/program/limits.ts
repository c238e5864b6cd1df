/** The limits of the connection to a user's training loop. */

/** The most bytes of events that may wait for the program to read them: an hour of `stats` events. */
export const MAX_UNREAD_BYTES = 1_048_576

/**
 * The longest message from the program at an update boundary, in bytes. Normaliser statistics for eight Atari frames, at 25 characters a
 * number, take 11 MB.
 */
export const MAX_BOUNDARY_BYTES = 16_777_216

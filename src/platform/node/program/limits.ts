/** Limits of the line to a user's program: each with its unit and the reason for its value. */

/** Events that wait for a program to read them, in bytes: an hour of `stats`. */
export const MAX_UNREAD_BYTES = 1_048_576

/** What a program says at an update boundary, in bytes: the moments of eight pictures of Atari with 25 characters for each number are 11 MB. */
export const MAX_BOUNDARY_BYTES = 16_777_216

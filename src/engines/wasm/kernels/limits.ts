/** Limits of the kernels. */

/**
 * The largest size of a memory in pages of 64 KiB: all that 32-bit addresses can reach. This reserves only address space; a page takes
 * memory when it is used.
 */
export const MEMORY_MAXIMUM_PAGES = 65_536

/**
 * The bytes at the start of a memory that are never allocated. They hold the allocator's counter and the compiler's constants, and let
 * address 0 mean "none".
 */
export const RESERVED_BYTES = 4_096

/** Bytes to which every block is aligned: a cache line, so that no two threads' blocks share one. */
export const BLOCK_ALIGNMENT = 64

/** The smallest growth of a memory, in pages: 1 MiB, so that small blocks do not each cost a system call. */
export const GROWTH_PAGES = 16

/**
 * The time to wait for the helper threads at first use, in milliseconds. A thread normally starts in 50 ms, so a machine that takes this
 * long has none to spare.
 */
export const HELPER_START_MS = 10_000

/**
 * A helper thread that has not finished its part after this many milliseconds counts as lost. Even half a pass of the largest network and
 * batch takes only seconds.
 */
export const HELPER_DEADLINE_MS = 60_000

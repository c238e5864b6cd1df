/** Bytes of a file of demonstrations, also unpacked. It is held in memory while it is read. As BYTES_MAX in the Python bridge's demonstrations.py. */
export const MAX_FILE_BYTES = 512 * 1_048_576

/** Bytes of their observations as float32, with stacked frames: 9,500 steps of Atari, or 2 million of 128 values. */
export const MAX_INPUT_BYTES = 1_024 * 1_048_576

/**
 * Episodes of a file. Each costs some KiB while the policy is cloned, however short it is. A million steps of D4RL have at most some ten thousand.
 * As EPISODES_MAX in the Python bridge's trajectories.py.
 */
export const MAX_EPISODES = 250_000

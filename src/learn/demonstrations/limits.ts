/**
 * The largest demonstration file, packed or unpacked. The file is held in memory while it is read. Must equal BYTES_MAX in the Python
 * bridge's demonstrations.py.
 */
export const MAX_FILE_BYTES = 512 * 1_048_576

/** The most memory of all demonstrated observations, with each frame once: 150,000 Atari steps, or 2 million steps of 128 floats. */
export const MAX_INPUT_BYTES = 1_024 * 1_048_576

/**
 * The most episodes in a file. Each costs a few KiB during cloning, however short it is. A million steps of D4RL have at most a few tens of
 * thousands. Must equal EPISODES_MAX in the Python bridge's trajectories.py.
 */
export const MAX_EPISODES = 250_000

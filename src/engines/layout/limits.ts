/** Limits on the size of a network. */

/**
 * The largest size of one network's parameters, in bytes. A 32-bit WebAssembly memory must also hold gradients, moments and the actor
 * threads' copies of the parameters.
 */
export const MAX_PARAMETER_BYTES = 256 * 1_048_576

/**
 * The largest output of one layer for one observation, in floats. An 84x84 frame through 64 filters gives 0.4 million, and the batch size
 * multiplies that.
 */
export const MAX_LAYER_FLOATS = 4 * 1_048_576

/** The largest number of observation parts with their own layers: enough for a dozen cameras with other sensor values between them. */
export const MAX_NETWORK_PARTS = 32

/**
 * A table is an observation of shape [rows, columns] whose rows share weights (tables.ts). Each row can produce its own outputs, such as the
 * logit for choosing that row, and those fill one range of a head's outputs. This is the most such ranges in a head, since each costs a pass
 * over its table.
 */
export const MAX_ROW_OUTPUTS = 4

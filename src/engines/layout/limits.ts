/** How large a network may be. */

/** Bytes of parameters of one network: wasm32 holds gradients, moments and actors' copies beside them. */
export const MAX_PARAMETER_BYTES = 256 * 1_048_576

/** Floats of one layer's output for one observation: an 84x84 frame through 64 filters has 0.4 million, and batches multiply it. */
export const MAX_LAYER_FLOATS = 4 * 1_048_576

/** Parts of an observation that have layers of their own: a machine with a dozen cameras, and what it measures between them. */
export const MAX_NETWORK_PARTS = 32

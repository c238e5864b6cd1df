/**
 * The key of the environment option that names the file through which the values of a callback's `set_attr` reach Python environments. It
 * is a symbol, which cannot be serialised, so that settings received from another peer can never name a local file.
 */
export const ATTRIBUTES_FILE = Symbol('attributes file')

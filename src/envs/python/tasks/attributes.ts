/** The option that names the file with the values of `set_attr`. It is a symbol, so that no manifest can name a file. */
export const ATTRIBUTES_FILE = Symbol('attributes file')

/** A tab has only built-in environments, which start no processes and need no index. */
export function openInstance<Options, Made>(options: Options, make: (options: Options) => Made): { readonly made: Made; close(): void } {
  const made = make(options)
  return { made, close: () => (made as { close?(): void }).close?.() }
}

export function callInstance<T>(call: () => T): T {
  return call()
}

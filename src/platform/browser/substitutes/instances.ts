/** A tab has only built-in environments, which start no processes and have no `{index}` in their options to replace. */
export function openInstance<Options, Made>(options: Options, make: (options: Options) => Made): { readonly made: Made; close(): void } {
  const made = make(options)
  return { made, close: () => (made as { close?(): void }).close?.() }
}

export function callInstance<T>(call: () => T): T {
  return call()
}

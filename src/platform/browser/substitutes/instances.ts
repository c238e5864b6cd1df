/**
 * Browser substitute for tracking environment instances. A tab has only built-in environments, so there are no child processes to clean up,
 * and no `{index}` placeholders in the options to replace with an instance's number.
 */
export function openInstance<Options, Made>(options: Options, make: (options: Options) => Made): { readonly made: Made; close(): void } {
  const made = make(options)
  return { made, close: () => (made as { close?(): void }).close?.() }
}

export function callInstance<T>(call: () => T): T {
  return call()
}

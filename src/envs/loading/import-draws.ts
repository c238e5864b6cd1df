/**
 * Detects an environment module that calls `Math.random` while it is imported. Node cannot seed that function, and each thread imports the
 * module again, so each thread would get a different environment.
 */

const drawing = new Set<string>()

/**
 * Runs `load`, which imports `file`, and records whether the import calls `Math.random`. The random numbers themselves are unchanged. Calls
 * from installed packages and from Node do not count.
 */
export async function watchingDraws<T>(file: string, load: () => Promise<T>): Promise<T> {
  const { random } = Math
  let isLoading = true
  const watching = (): number => {
    if (isLoading && !drawing.has(file) && !/node_modules|node:/.test(new Error().stack?.split('\n')[2] ?? '')) drawing.add(file)
    return random()
  }
  Math.random = watching
  try {
    return await load()
  } finally {
    isLoading = false
    if (Math.random === watching) Math.random = random
  }
}

export function drawsAtImport(file: string): boolean {
  return drawing.has(file)
}

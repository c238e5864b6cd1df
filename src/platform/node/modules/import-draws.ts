/** Notices a module that calls `Math.random` while it is imported. Node cannot seed that function, so each thread would draw another task. */

const drawing = new Set<string>()

/** Runs `load`, which imports `file`. The numbers that it draws are unchanged. Draws of installed packages do not count. */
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

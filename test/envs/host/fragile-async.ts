/** fragile.ts with a `step` that returns a promise. */
import { make as makePlain } from './fragile.ts'

export function make(options: Parameters<typeof makePlain>[0]) {
  const plain = makePlain(options)
  return { ...plain, step: async (action: number) => plain.step(action) }
}

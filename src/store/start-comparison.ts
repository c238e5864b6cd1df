/** The stored form of a `StartComparison` (ports/summary.ts), which a host's summary and a stored choice both hold. */
import * as z from 'zod/mini'

export const startSchema = z.object({
  ...{ steps: z.number(), mean: z.number(), gain: z.number(), error: z.number(), episodes: z.number() },
  ...{ verdict: z.enum(['better', 'worse', 'unclear']), isKept: z.boolean() },
})

/**
 * The schema of one line of the file in which a peer records its run's history (run-record.ts). It checks only what the reader relies on,
 * and a line that fails counts as damaged.
 */
import * as z from 'zod'

const statisticsSchema = z.record(z.string(), z.number().nullable())

// These parts describe a hyperparameter search. A `member` is one of its candidates, and `values` are that candidate's hyperparameters.
const values = z.record(z.string(), z.number())
const member = { peer: z.string(), member: z.number() }
const memberPoint = z.object({ seconds: z.number(), steps: z.number(), score: z.number().nullable(), values })
/** One candidate's copy of another's weights. ports/search.ts explains the reasons. */
const copy = z.object({
  ...member,
  seconds: z.number(),
  fromPeer: z.string(),
  fromMember: z.number(),
  reason: z.enum(['behind', 'diverged', 'added']),
  steps: z.number(),
  fromSteps: z.number(),
  score: z.number().nullable(),
  fromScore: z.number().nullable(),
  oldValues: values,
  values,
})

export const recordLine = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('run'), peer: z.string(), run: z.string(), version: z.string(), manifest: z.json(), settings: z.json() }),
  z.object({ kind: z.literal('life'), seconds: z.number(), unixSeconds: z.number(), incarnation: z.number(), steps: z.number() }),
  z
    .object({
      kind: z.literal('point'),
      seconds: z.number(),
      steps: z.number(),
      swarmSteps: z.number().optional(),
      statistics: statisticsSchema,
    })
    .loose(),
  z.object({
    kind: z.literal('return'),
    seconds: z.number(),
    steps: z.number(),
    returnMean: z.number(),
    statistics: statisticsSchema.optional(),
  }),
  z.object({
    kind: z.literal('peer'),
    id: z.string(),
    name: z.string().optional(),
    // Each point holds the recording peer's uptime in seconds, and the other peer's steps and mean return.
    points: z.array(z.tuple([z.number(), z.number(), z.number()])),
  }),
  z.object({
    kind: z.literal('search'),
    // The scale `horizon` is the logarithm of 1 - value, as suits gamma.
    space: z.record(z.string(), z.object({ low: z.number(), high: z.number(), scale: z.enum(['linear', 'log', 'horizon']) })),
    // `since` is the uptime in seconds at which the recording peer first learned of the candidate.
    members: z.array(
      z.object({ ...member, since: z.number(), name: z.string().optional(), active: z.boolean(), points: z.array(memberPoint) }),
    ),
    copies: z.array(copy),
  }),
  z.object({ kind: z.literal('event'), seconds: z.number(), event: z.object({ event: z.string() }).loose() }),
  z.object({
    kind: z.literal('standing'),
    seconds: z.number(),
    peersKnown: z.number(),
    status: z
      .object({ peer: z.string(), counters: z.record(z.string(), z.number()), peers: z.array(z.object({ id: z.string() }).loose()) })
      .loose(),
    mixes: z.array(z.object({ seconds: z.number() }).loose()),
  }),
])

export type RecordLine = z.infer<typeof recordLine>

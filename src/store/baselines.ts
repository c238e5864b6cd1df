/** Stores the results of a run's baselines (random and constant actions) in `baselines/RUN.json`, so that they are played only once. */
import * as z from 'zod/mini'
import type { EvaluationReturns } from '../ports/evaluator.ts'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'

/** The whole result of one evaluation of a baseline, with the step limit that its episodes had, and the time that they took. */
export interface BaselineResult extends EvaluationReturns {
  readonly mostLength: number
  readonly ms: number
}

export interface BaselinesRecord {
  /** Identifies the environment in which the baselines were played, with its options. */
  readonly environment: string
  /** The seed and the size of the first round of a comparison with the baselines. */
  readonly seed: number
  readonly episodes: number
  /** By baseline, seed and number of episodes. */
  readonly results: Record<string, BaselineResult>
}

/** Neither method rejects, because baselines that are lost are played again. */
export interface BaselinesStore {
  load(): Promise<BaselinesRecord | null>
  save(record: BaselinesRecord): Promise<void>
}

const outcome = z.nullable(z.looseObject({ value: z.number(), isCut: z.boolean() }))
const result = z.looseObject({
  ...{ deterministic: z.number(), stochastic: z.nullable(z.number()), episodes: z.number(), outcomes: z.array(outcome) },
  ...{ mostLength: z.number(), ms: z.number() },
})
const schema = z.object({
  environment: z.string(),
  seed: z.uint32(),
  episodes: z.int().check(z.positive()),
  results: z.record(z.string(), result),
})

/** Only the owner may read the file, because it has the environment's options. */
export function baselinesStore(storage: Storage, run: string): BaselinesStore {
  const file = `baselines/${run}.json`
  return {
    load: () =>
      storage
        .read(file)
        .then((bytes) => bytes && schema.parse(parsedJson(bytes)))
        .catch(() => null),
    // A full or lost data folder is reported with the checkpoints.
    save: (record) => storage.write(file, new TextEncoder().encode(JSON.stringify(record)), { secret: true }).catch(() => undefined),
  }
}

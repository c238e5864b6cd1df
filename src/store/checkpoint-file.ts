/**
 * Encodes and decodes one checkpoint: a safetensors file with a checksum ("sealed"). Its tensors are the learner's state, and its metadata
 * holds the run and the training progress as JSON. Decoding throws `bad_checkpoint`, with the problem in `data`, if the bytes are not a
 * valid checkpoint, and `later_format` if a later Grapevine wrote them.
 */

import { fromString as decodeText } from 'uint8arrays/from-string'
import { toString as encodeText } from 'uint8arrays/to-string'
import * as z from 'zod/mini'
import type { LearnerState } from '../ports/replica.ts'
import type { TensorFile } from '../ports/tensors.ts'
import { GrapevineError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'
import { type Edit, editSchema } from '../wire/edit.ts'
import { decodeSafetensors } from './formats/safetensors.ts'
import { openSealed, vectors } from './formats/sealed-tensors.ts'
import { laterFormatText, versionIn } from './formats/version.ts'
import type { StoredArguments } from './private-arguments.ts'
import { upgradeState } from './upgrade-checkpoint.ts'

const KIND = 'grapevine checkpoint'
/** Raise this whenever a learner requires a further field, and add that field in upgrade-checkpoint.ts. */
const VERSION = 3
const FORMAT = `${KIND} ${VERSION}`

/** The result of evaluating a checkpoint's parameters on whole episodes. */
export interface Evaluated {
  readonly mean: number
  readonly episodes: number
  /**
   * The version (update count) of the run's last policy, set once that policy has been compared with the best. This checkpoint is then
   * either that last policy, or has beaten it.
   */
  readonly lastVersion?: number | undefined
  /** True if the run's latest policy is clearly worse than this checkpoint's policy. */
  readonly hasFallen?: true | undefined
}

/** The run and the peer that a saved state belongs to, and its training progress. */
export type CheckpointFacts = Readonly<Omit<z.infer<typeof schema>, 'manifest'>>

export interface CheckpointHeader {
  readonly facts: CheckpointFacts
  /** The run's manifest (the settings that all its peers share), exactly as the run's creator encoded it. */
  readonly manifestBytes: Uint8Array
}

export interface Checkpoint extends CheckpointHeader {
  readonly state: LearnerState
  /** What the checkpoint's data folder keeps of the arguments that the manifest has sealed. The file never holds them. */
  readonly privateArguments?: StoredArguments | undefined
}

const count = z.int().check(z.nonnegative())
const mark = z.object({ version: count, learnedSteps: z.optional(count) })
const schema = z.object({
  /** Run id, hex. */
  run: z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  peer: z.string(),
  incarnation: count,
  savedAtUnixSeconds: count,
  /** The number of updates that produced these parameters, including the updates of peers from which the parameters were copied. */
  version: count,
  /** `steps`, `updates` and `episodes` count this peer's own training. */
  steps: count,
  updates: count,
  episodes: count,
  /** The mean return of the last 100 training episodes. */
  returnMean: z.nullable(z.number()),
  /** Null if the checkpoint was not evaluated. */
  evaluation: z.nullable(
    z.object({ mean: z.number(), episodes: count, lastVersion: z.optional(count), hasFallen: z.optional(z.literal(true)) }),
  ),
  /** Set if the policy was last judged to beat the baselines only with sampled actions. */
  needsSampling: z.optional(z.literal(true)),
  /** Set if this peer joined the run. Absent for the run's creator. */
  joined: z.optional(z.literal(true)),
  /**
   * Set in the last policy that a peer serves to others, if that peer also has an earlier best policy (the "rival") that has not been
   * compared with the last policy.
   */
  hasRival: z.optional(z.literal(true)),
  /**
   * The step counts of peer/membership/learned.ts. `together` holds, by peer id, the progress of this peer's and that peer's parameters
   * when the two were last in sync.
   */
  learned: z.optional(z.object({ steps: count, lostSteps: count, together: z.record(z.string(), z.readonly(z.tuple([mark, mark]))) })),
  /** Set if the user has accepted an edit of the run's environment. The checkpoint's returns are those of the edited environment. */
  edit: z.optional(editSchema),
  manifest: z.base64(),
})

type StoredMark = { readonly version: number; readonly learnedSteps?: number | undefined }

/** The header's `learned`. The type is written out, because the package's public types reach it and must not need zod. */
export interface LearnedCounts {
  readonly steps: number
  readonly lostSteps: number
  readonly together: Record<string, readonly [StoredMark, StoredMark]>
}

/** The checkpoint's tensors and metadata, ready for `sealTensors`. */
export function checkpointFile({ facts, manifestBytes, state }: Checkpoint): TensorFile {
  const header = JSON.stringify({ ...facts, manifest: encodeText(manifestBytes, 'base64pad') })
  return { tensors: vectors(state), metadata: { format: FORMAT, header } }
}

/**
 * Returns `checkpoint` as a policy of the environment that `edit` describes. If it was saved in another state of that environment, it loses
 * its returns, so it has to play again before it is compared or described.
 */
export function asOfEdit<Saved extends CheckpointHeader>(checkpoint: Saved, edit: Edit | undefined): Saved {
  if (checkpoint.facts.edit?.id === edit?.id) return checkpoint
  return { ...checkpoint, facts: { ...checkpoint.facts, edit, returnMean: null, evaluation: null } }
}

/** Whether these bytes declare themselves a checkpoint, of any format version. */
export function isCheckpoint(bytes: Uint8Array): boolean {
  try {
    return versionIn(decodeSafetensors(bytes).metadata.format, KIND) !== null
  } catch {
    return false
  }
}

export function decodeCheckpoint(bytes: Uint8Array): Checkpoint {
  const { tensors, metadata } = opened(bytes)
  const state = Object.fromEntries(Object.entries(tensors).map(([name, { data }]) => [name, data]))
  return { ...checkpointHeader(metadata), state: upgradeState(state, versionIn(metadata.format, KIND)!) }
}

export function checkpointHeader(metadata: TensorFile['metadata']): CheckpointHeader {
  const version = versionIn(metadata.format, KIND)
  if (version === null) throw bad(`it is "${metadata.format ?? 'nothing'}" where "${FORMAT}" is read`)
  if (version > VERSION) throw new GrapevineError('later_format', 'local', laterFormatText('The checkpoint', metadata.format!))
  const header = schema.safeParse(parsedJson(metadata.header ?? ''))
  if (!header.success) throw bad(`its header cannot be used (${header.error.issues[0]?.path.join('.') ?? ''})`)
  const { manifest, ...facts } = header.data
  return { facts, manifestBytes: decodeText(manifest, 'base64pad') }
}

function opened(bytes: Uint8Array): TensorFile {
  try {
    return openSealed(bytes)
  } catch (error) {
    if (!(error instanceof GrapevineError && error.code === 'bad_tensors')) throw error
    throw bad(String(error.data.problem))
  }
}

function bad(problem: string): GrapevineError {
  return new GrapevineError('bad_checkpoint', 'local', `A checkpoint cannot be used: ${problem}.`, { problem })
}

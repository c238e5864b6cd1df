/**
 * An edit of a run's environment that the user has accepted. A manifest never changes, because its hash is the run's id, so the edit says
 * what the environment is made of now. Every later checkpoint holds it, and peers pass it to those that join. Like a manifest, it has only
 * names and digests to compare, and no private text.
 */
import * as z from 'zod/mini'
import type { StatedEnvironment } from '../ports/files.ts'
import { parsedJson } from '../util/json.ts'
import { sortedJson } from '../util/sorted-json.ts'
import { codeFields } from './manifest.ts'

/** The part of an edit that describes the environment's files. */
export interface EditedFiles extends Pick<StatedEnvironment, 'version' | 'files' | 'origin' | 'coversData' | 'sharing'> {
  /** For each argument that names files, their digests in the order of `digestsIn`. */
  readonly argumentFiles: readonly (readonly [name: string, digests: readonly string[]])[]
  /** The most steps of an episode, or null if there is no limit. Absent if the run does not state it. */
  readonly timeLimit?: number | null | undefined
}

export interface Edit extends EditedFiles {
  /** Returns are comparable only between checkpoints whose edits have the same id. */
  readonly id: string
  /** Counts the edits of the run's creator. A peer that has joined takes over an edit with a higher number than its own. */
  readonly number: number
  /** The id of the last edit after which the environment played differently. A replay buffer from before that edit is outdated. */
  readonly behaviour?: string | undefined
}

const DIGEST = /"sha256:[0-9a-f]+"/g

const id = z.string().check(z.regex(/^[0-9a-f]{16}$/))

export const editSchema: z.ZodMiniType<Edit> = z.object({
  id,
  number: z.int().check(z.nonnegative()),
  behaviour: z.exactOptional(id),
  ...codeFields,
  argumentFiles: z.array(z.tuple([z.string(), z.array(z.string().check(z.regex(/^sha256:[0-9a-f]+$/)))])),
  timeLimit: z.exactOptional(z.nullable(z.int().check(z.positive()))),
})

export function encodeEdit(edit: Edit): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(edit))
}

/** Returns undefined for anything but a well-formed edit. */
export function decodeEdit(bytes: Uint8Array): Edit | undefined {
  return editSchema.safeParse(parsedJson(bytes)).data
}

/** The digests that stand for files in the value of an argument. */
export function digestsIn(value: unknown): string[] {
  return (sortedJson(value)?.match(DIGEST) ?? []).map((quoted) => quoted.slice(1, -1))
}

/** Returns the value of an argument with `digests` in the place of those that it has. */
export function withDigests(value: unknown, digests: readonly string[]): unknown {
  const left = [...digests]
  return digests.length === 0 ? value : JSON.parse(sortedJson(value).replace(DIGEST, (own) => JSON.stringify(left.shift()) ?? own))
}

/** The description of the files of `environment`, as an edit holds it. */
export function filesOf({ version, files, origin, coversData, sharing, options, spaces }: StatedEnvironment): EditedFiles {
  const argumentFiles = Object.entries(options).map(([name, value]) => [name, digestsIn(value)] as const)
  return {
    version,
    ...(files && { files }),
    ...(origin && { origin }),
    ...(coversData && { coversData }),
    ...(sharing && { sharing }),
    argumentFiles: argumentFiles.filter(([, digests]) => digests.length > 0),
    ...(spaces?.timeLimit !== undefined && { timeLimit: spaces.timeLimit }),
  }
}

/** Returns a manifest whose environment is as `edit` has left it. The result serves comparisons, and must never be encoded again. */
export function withEdit<Holder extends { readonly environment?: StatedEnvironment | undefined }>(
  holder: Holder,
  edit: EditedFiles | undefined,
): Holder {
  if (edit === undefined || holder.environment === undefined) return holder
  const { files: _files, origin: _origin, coversData: _coversData, sharing: _sharing, ...kept } = holder.environment
  const { version, files, origin, coversData, sharing, timeLimit } = edit
  const argumentFiles = new Map(edit.argumentFiles)
  const options = Object.entries(kept.options).map(([name, value]) => [name, withDigests(value, argumentFiles.get(name) ?? [])])
  const environment: StatedEnvironment = {
    ...kept,
    version,
    options: Object.fromEntries(options),
    ...(files && { files }),
    ...(origin && { origin }),
    ...(coversData && { coversData }),
    ...(sharing && { sharing }),
    ...(kept.spaces && timeLimit !== undefined && { spaces: { ...kept.spaces, timeLimit } }),
  }
  return { ...holder, environment }
}

/**
 * Reads a training loop's description of itself: `program.json` in the folder that --program names. Throws `program`, with a message for
 * the user, if the description is invalid or the parameters cannot be averaged.
 */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import * as z from 'zod'
import { programSlices } from '../../../engines/layout/slices.ts'
import type { Slice } from '../../../ports/model.ts'
import type { ProgramOffer } from '../../../ports/program.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { programSchema } from '../../../wire/manifest.ts'
import { openMemory } from './memory.ts'

const TYPES = ['float16', 'float32', 'float64']

const texts = z.array(z.string())

const offerSchema: z.ZodType<Omit<ProgramOffer, 'folder'>> = z.strictObject({
  spec: programSchema,
  script: z
    .strictObject({ words: texts, sources: texts, data: texts, importRoots: texts, packages: texts, client: z.string() })
    .exactOptional(),
  essentialAlike: texts.exactOptional(),
  buffers: texts.exactOptional(),
  variances: texts.exactOptional(),
  run: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .exactOptional(),
  engine: z.string().min(1).max(64),
  goesOn: z.boolean(),
  memory: z.string().min(1).exactOptional(),
  tcp: z.strictObject({ port: z.int().positive(), secret: z.string().min(1) }).exactOptional(),
})

/** Parses only as much of the program's description as is needed to name a parameter whose type cannot be averaged. */
const typesSchema = z.object({ spec: z.object({ parameters: z.array(z.object({ name: z.string(), type: z.string() })) }) })

export function readProgramOffer(folder: string): ProgramOffer {
  const said = readJson(join(folder, 'program.json'))
  const other = typesSchema.safeParse(said).data?.spec.parameters.find(({ type }) => !TYPES.includes(type))
  if (other !== undefined)
    throw refused(`The parameter ${other.name} is ${other.type}, and numbers of type ${TYPES.join(', ')} can be averaged; leave it out`)
  const read = offerSchema.safeParse(said)
  if (!read.success) {
    const [issue] = read.error.issues
    throw refused(`What the program says of itself cannot be used: ${issue!.path.join('.')}: ${issue!.message}`)
  }
  const offer = { ...read.data, folder: resolve(folder) }
  const memory = openMemory(offer)
  // Check before anything is saved or sent, because averaging would spread a non-finite value to every peer.
  const fault = faultOfValues(memory.read(), programSlices(offer.spec))
  memory.close()
  if (fault !== null) throw refused(fault)
  return offer
}

/** A message that names the first parameter with a non-finite value, or null if all values are finite. */
export function faultOfValues(values: Float32Array, slices: readonly Slice[]): string | null {
  // A plain loop is several times faster than `findIndex`, and this scan blocks the daemon's event loop.
  let at = 0
  while (at < values.length && Number.isFinite(values[at])) at++
  if (at === values.length) return null
  const slice = slices.find(({ offset, length }) => at < offset + length)
  return `The parameter ${slice?.name} is not finite: it holds ${values[at]}, and averaging would pass that on to every peer; fix what produced it`
}

function readJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch (error) {
    throw refused(`What the program says of itself cannot be read (${messageOf(error)}); let the program start its daemon`)
  }
}

/** Creates a `program` error. The full stop is appended to `message`. */
export function refused(message: string): GrapevineError {
  return new GrapevineError('program', 'local', `${message}.`)
}

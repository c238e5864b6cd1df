/**
 * What a program of the user's says of itself: `program.json` in the folder that --program names. Throws `program` with a sentence for the program's
 * user where its parameters cannot be averaged.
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

/** What is needed of it to name a parameter that cannot be averaged. */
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
  // Before anything is written: what is no number would be everybody's.
  const fault = faultOfValues(memory.read(), programSlices(offer.spec))
  memory.close()
  if (fault !== null) throw refused(fault)
  return offer
}

/** The first parameter that holds something else than finite numbers, in words; null where none does. */
export function faultOfValues(values: Float32Array, slices: readonly Slice[]): string | null {
  // Several times as fast as `findIndex`, and the daemon answers nobody meanwhile.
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

/** `message` without its full stop. */
export function refused(message: string): GrapevineError {
  return new GrapevineError('program', 'local', `${message}.`)
}

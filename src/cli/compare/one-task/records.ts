/**
 * Recognises an environment that an earlier comparison has trained. A stored result names its task only by a random id. What that id stands
 * for is private, because it includes the sample and digests of secrets, so it lies in the runs' folder and not in the results file.
 */
import { randomBytes } from 'node:crypto'
import { coverage } from '../../../envs/rehearsal/sample/compare.ts'
import { decodeSample, encodeSample } from '../../../envs/rehearsal/sample/format.ts'
import type { Play } from '../../../envs/rehearsal/sample/play.ts'
import { foundText } from '../../../envs/rehearsal/sample/texts.ts'
import type { PlayApart } from '../../../envs/rehearsal/sample/trials.ts'
import type { Storage } from '../../../ports/storage.ts'
import { parsedJson } from '../../../util/json.ts'
import { newSample, replayed } from './sample.ts'

const FOLDER = 'tasks'

/** What is known of an environment now. Each text is a digest. */
export interface Present {
  /** Covers the environment's id, its arguments and its own files. */
  readonly key: string
  /** Covers the other files that it reads. */
  readonly outside: string
  /** Covers the variables that it seems to read and the versions of its packages. They count only where the sample cannot show their effect. */
  surroundings(): Promise<string>
  /** Null if the environment may be a real system, and so gets no actions for a sample. */
  readonly player: PlayApart | null
}

export interface TaskRecord {
  readonly id: string
  readonly sample: Play | null
}

interface Stored extends TaskRecord, Pick<Present, 'outside'> {
  readonly surroundings: string | null
}

export interface Recognised extends TaskRecord {
  /** If the environment has earlier records and matches none, a clause that says how it differs from the latest. */
  readonly difference?: string
}

/** Finds the record of the environment, or stores a new one. If `acceptsDifference`, the latest record serves where none matches. */
export async function recognise(present: Present, storage: Storage, acceptsDifference: boolean): Promise<Recognised> {
  const names = (await storage.list(FOLDER)).filter((name) => name.startsWith(present.key))
  let latest: Recognised | undefined
  for (const name of names.toReversed()) {
    const stored = decoded(await storage.read(`${FOLDER}/${name}`).catch(() => null))
    if (stored === null) continue
    const difference = await differenceFrom(stored, present)
    if (difference === null) return stored
    latest ??= { ...stored, difference }
  }
  if (latest !== undefined && acceptsDifference) return latest
  const bytes = present.player && (await newSample(present.player).then((play) => play && encodeSample({ ...play, listed: [] })))
  const [id, sample] = [randomBytes(6).toString('hex'), decodeSample(bytes)]
  const surroundings = sample !== null && coverage(sample) === 'all' ? null : await present.surroundings()
  const text = JSON.stringify({ id, outside: present.outside, surroundings, sample: bytes && new TextDecoder().decode(bytes) })
  const name = `${present.key}-${String(names.length).padStart(4, '0')}-${id}.json`
  await storage.write(`${FOLDER}/${name}`, new TextEncoder().encode(text), { secret: true })
  return { id, sample, ...(latest && { difference: latest.difference! }) }
}

async function differenceFrom({ outside, surroundings, sample }: Stored, present: Present): Promise<string | null> {
  if (outside !== present.outside) return 'a file that it reads outside its folder has changed'
  if (surroundings !== null && surroundings !== (await present.surroundings()))
    return 'a variable that its source names, or the version of a package, has changed'
  if (sample === null || coverage(sample) === 'none') return null
  const found = present.player === null ? 'unplayable' : await replayed(present.player, sample)
  if (found === 'same') return null
  return found === 'unplayable' ? 'its stored sample could not be played' : foundText(found, sample, 'here', 'before')
}

/** A damaged record counts as missing. */
function decoded(bytes: Uint8Array | null): Stored | null {
  const { id, outside, surroundings, sample: text } = Object(bytes && parsedJson(bytes))
  const sample = typeof text === 'string' ? decodeSample(new TextEncoder().encode(text)) : null
  return typeof id === 'string' && (sample !== null || text === null) ? { id, outside, surroundings, sample } : null
}

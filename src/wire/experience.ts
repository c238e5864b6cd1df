/**
 * Messages by which peers share transitions or rollouts, over /grapevine/experience/2.
 *
 * The receiver pulls. It names the last batch (offer) that it has from the sender, and gets either as many whole newer batches as
 * fit into MAX_EXPERIENCE_BYTES, or `nothing`.
 *
 * Before anything is allocated, a response must have the length that the run's format and its own counts imply. Then every value is checked: numbers
 * must be finite, actions within the action space and allowed by their mask, flags 0 or 1, log-probabilities of discrete actions at most 0,
 * discounts in [0, 1], and TD errors at least 0. The learner decides whether rewards are plausible.
 *
 * Layout: one byte for the kind, then the fields, little-endian. Arrays are float32, and discrete actions uint32. Masks have one byte per
 * entry. In a multi-agent format, the `terminated` byte is ABSENT for a step of an absent agent. If the format has a `packing`, the
 * transitions' frames come last (packed-frames.ts).
 *
 * In a format, `actions` is the number of discrete actions (null otherwise), and `actionWidth` is the number of values in an action.
 * `choices` has the sizes of a composite action's discrete components.
 */

import type {
  ExperienceFormat,
  RolloutFormat,
  SharedExperience,
  SharedRollout,
  SharedTransitions,
  TransitionFormat,
} from '../ports/experience.ts'
import { GrapevineError } from '../util/errors.ts'
import { decodeWhole, Reader, Writer } from './binary.ts'
import { readFloats, writeFloats } from './floats.ts'
import { RUN_PREFIX_BYTES } from './frame.ts'
import { MAX_EXPERIENCE_BYTES, MAX_EXPERIENCE_VALUE, MAX_REQUEST_BYTES } from './limits.ts'
import { packedBytes, packingHeaderBytes, readPacked, writePacked } from './packed-frames.ts'

/**
 * Identifies one batch that a peer offers. `incarnation` rises each time the peer restarts, so a peer never uses the same pair of numbers
 * twice.
 */
export interface OfferNumber {
  readonly incarnation: number
  readonly sequence: number
}

/** Asks for all batches newer than `after`, in one response that `splitAnswers` separates. Zeros ask for every batch. */
export interface ExperienceRequest {
  readonly after: OfferNumber
}

/**
 * `refused`: the requester is not allowed, or asks too often. `unknown_request`: the responder's version does not know this kind of
 * request.
 */
export type ExperienceRefusal = 'refused' | 'unknown_request'

export type ExperienceResponse =
  | { readonly kind: 'experience'; readonly runPrefix: Uint8Array; readonly number: OfferNumber; readonly experience: SharedExperience }
  | { readonly kind: 'nothing' }
  | { readonly kind: 'error'; readonly code: ExperienceRefusal }

const PULL = 1
const EXPERIENCE = 1
const NOTHING = 2
/** The response kind that contains several complete responses, each preceded by its length. */
const SEVERAL = 3
const ERROR = 255

/** Marks an absent agent in a step's `terminated` byte. */
const ABSENT = 2

const REFUSALS: readonly ExperienceRefusal[] = ['refused', 'unknown_request']

const REQUEST_BYTES = 1 + 16
/** A response's header: kind, run id prefix, offer number and count. */
const HEADER_BYTES = 1 + RUN_PREFIX_BYTES + 16 + 4

/**
 * The size of a response in bytes. `count` is the number of transitions, or for a rollout the number of truncated steps. Packed frames
 * count with their expected size.
 */
export function experienceBytes(format: ExperienceFormat, count: number): number {
  const packing = format.kind === 'transitions' ? format.packing : undefined
  return fixedBytes(format, count) + (packing === undefined ? 0 : packingHeaderBytes(packing) + count * packing.transitionBytes)
}

/** The most transitions that fit into one response. */
export function mostTransitions(format: TransitionFormat): number {
  const empty = experienceBytes(format, 0)
  return Math.floor((MAX_EXPERIENCE_BYTES - empty) / (experienceBytes(format, 1) - empty))
}

/** The size of a response without its packed frames. */
function fixedBytes(format: ExperienceFormat, count: number): number {
  if (format.kind === 'rollout') return HEADER_BYTES + rolloutBytes(format, count)
  return HEADER_BYTES + count * (8 * plainSize(format) + 4 * (3 + (format.actionWidth ?? 1)) + maskBytes(format))
}

/** The values of an observation that are sent as floats. */
function plainSize({ packing, observationSize }: TransitionFormat): number {
  return packing?.plainSize ?? observationSize
}

function rolloutBytes(format: RolloutFormat, finals: number): number {
  const { steps, environments, observationSize, actionWidth } = format
  const rows = steps * environments
  return 4 * ((rows + environments + finals) * observationSize + rows * (actionWidth + 2)) + rows * (2 + maskBytes(format))
}

/** The size of one action mask in bytes, or 0 if the format has no masks. */
function maskBytes(format: ExperienceFormat): number {
  return format.masked === true ? discreteSizesOf(format).reduce((sum, n) => sum + n, 0) : 0
}

/** The number of options in each discrete component of an action. It is empty for purely continuous actions. */
function discreteSizesOf(format: ExperienceFormat): readonly number[] {
  if (format.actions !== null) return [format.actions]
  return (format.kind === 'rollout' ? format.choices : undefined) ?? []
}

export function encodeExperienceRequest({ after }: ExperienceRequest): Uint8Array {
  const writer = new Writer(REQUEST_BYTES)
  writer.u8(PULL)
  writer.u53(after.incarnation)
  writer.u53(after.sequence)
  return writer.bytes
}

/** Throws `unknown_request` for a request kind from a later version, and `bad_message` (the sender's fault) for anything malformed. */
export function decodeExperienceRequest(bytes: Uint8Array): ExperienceRequest {
  return decodeWhole(bytes, 'a request', MAX_REQUEST_BYTES, badMessage, (kind, reader) => {
    if (kind !== PULL) return null
    return { after: { incarnation: reader.u53(), sequence: reader.u53() } }
  })
}

/** Combines as many leading responses as fit into MAX_EXPERIENCE_BYTES, and at least one. `count` says how many were combined. */
export function joinAnswers(answers: readonly Uint8Array[]): { readonly bytes: Uint8Array; readonly count: number } {
  let [length, count] = [1, 0]
  while (count < answers.length && length + 4 + answers[count]!.length <= MAX_EXPERIENCE_BYTES) length += 4 + answers[count++]!.length
  if (count <= 1) return { bytes: answers[0]!, count: 1 }
  const writer = new Writer(length)
  writer.u8(SEVERAL)
  for (const answer of answers.slice(0, count)) {
    writer.u32(answer.length)
    writer.set(answer)
  }
  return { bytes: writer.bytes, count }
}

/**
 * Splits a combined response into views of its responses. Throws `bad_message` (the sender's fault) if the lengths are inconsistent or
 * there are more than `most`.
 */
export function splitAnswers(bytes: Uint8Array, most: number): Uint8Array[] {
  const reader = new Reader(bytes, badMessage)
  if (reader.u8() !== SEVERAL) return [bytes]
  const answers = []
  do answers.push(reader.bytes(reader.u32()))
  while (reader.remaining > 0 && answers.length < most)
  reader.end()
  return answers
}

/** Throws `bad_value` (a local fault) if the response would exceed MAX_EXPERIENCE_BYTES. */
export function encodeExperienceResponse(response: ExperienceResponse, format: ExperienceFormat): Uint8Array {
  if (response.kind === 'nothing') return Uint8Array.of(NOTHING)
  if (response.kind === 'error') return Uint8Array.of(ERROR, REFUSALS.indexOf(response.code))
  const { runPrefix, number, experience } = response
  const { observationSize } = format
  const count = experience.kind === 'transitions' ? experience.rewards.length : experience.finalObservations.length / observationSize
  const bytes = fixedBytes(format, count) + (experience.kind === 'transitions' ? packedBytes(experience.parts ?? []) : 0)
  if (bytes > MAX_EXPERIENCE_BYTES) {
    throw new GrapevineError('bad_value', 'local', `Experience of ${bytes} bytes is over the limit of ${MAX_EXPERIENCE_BYTES}.`)
  }
  const writer = new Writer(bytes)
  writer.u8(EXPERIENCE)
  writer.set(runPrefix)
  writer.u53(number.incarnation)
  writer.u53(number.sequence)
  writer.u32(count)
  if (experience.kind === 'transitions') writeTransitions(writer, experience)
  else writeRollout(writer, experience)
  return writer.bytes
}

function writeTransitions(writer: Writer, experience: SharedTransitions): void {
  for (const observations of [experience.observations, experience.nextObservations]) writeVector(writer, observations)
  if (experience.actions instanceof Int32Array) writeActions(writer, experience.actions)
  else writeVector(writer, experience.actions)
  for (const values of [experience.rewards, experience.discounts, experience.tdErrors]) writeVector(writer, values)
  if (experience.nextMasks !== undefined) writer.set(experience.nextMasks)
  writePacked(writer, experience.parts ?? [])
}

function writeRollout(writer: Writer, experience: SharedRollout): void {
  const { observations, lastObservations, finalObservations, actions, logProbs, rewards, terminated, truncated, masks, absent } = experience
  for (const values of [observations, lastObservations, finalObservations]) writeVector(writer, values)
  if (actions instanceof Int32Array) writeActions(writer, actions)
  else writeVector(writer, actions)
  writeVector(writer, logProbs)
  writeVector(writer, rewards)
  writer.set(absent === undefined ? terminated : terminated.map((flag, row) => (absent[row] === 1 ? ABSENT : flag)))
  writer.set(truncated)
  if (masks !== undefined) writer.set(masks)
}

function writeVector(writer: Writer, values: Float32Array): void {
  writeFloats(values, writer.reserve(values.byteLength))
}

function writeActions(writer: Writer, actions: Int32Array): void {
  for (const action of actions) writer.u32(action)
}

/** Throws `bad_message` (the sender's fault) unless `bytes` is one complete, valid response in this format. */
export function decodeExperienceResponse(bytes: Uint8Array, format: ExperienceFormat): ExperienceResponse {
  return decodeWhole(bytes, 'an answer', MAX_EXPERIENCE_BYTES, badMessage, (kind, reader) =>
    readResponse(kind, reader, bytes.length, format),
  )
}

function readResponse(kind: number, reader: Reader, length: number, format: ExperienceFormat): ExperienceResponse | null {
  if (kind === NOTHING) return { kind: 'nothing' }
  // An unknown error code, from a later version, is treated as `refused`.
  if (kind === ERROR) return { kind: 'error', code: REFUSALS[reader.u8()] ?? 'refused' }
  if (kind !== EXPERIENCE) return null
  const runPrefix = reader.bytes(RUN_PREFIX_BYTES).slice()
  const number = { incarnation: reader.u53(), sequence: reader.u53() }
  const count = reader.u32()
  const fixed = fixedBytes(format, count)
  const isPacked = format.kind === 'transitions' && format.packing !== undefined
  if (isPacked ? length < fixed : length !== fixed) throw badMessage(`it has ${length} bytes where ${fixed} belong`)
  // Transitions that share all their frames take few bytes here, but whole rows in the learner.
  if (isPacked && count > mostTransitions(format)) throw badMessage(`it brings ${count} transitions`)
  if (format.kind === 'rollout') return { kind: 'experience', runPrefix, number, experience: readRollout(reader, format, count) }
  if (count === 0) throw badMessage('it brings no transition')
  return { kind: 'experience', runPrefix, number, experience: readTransitions(reader, format, count) }
}

function readTransitions(reader: Reader, format: TransitionFormat, count: number): SharedTransitions {
  const { packing, actions: choices, actionWidth = 1, masked = false } = format
  const read = () => readObservations(reader, count * plainSize(format))
  return {
    kind: 'transitions',
    observations: read(),
    nextObservations: read(),
    actions:
      choices === null
        ? readVector(reader, count * actionWidth, 'an action', (value) => value >= -1 && value <= 1)
        : readActions(reader, count, choices),
    rewards: readVector(reader, count, 'a reward', Number.isFinite),
    discounts: readVector(reader, count, 'a discount', (value) => value >= 0 && value <= 1),
    tdErrors: readVector(reader, count, 'an error', (value) => value >= 0 && Number.isFinite(value)),
    ...(masked ? { nextMasks: readMasks(reader, count, format) } : {}),
    ...(packing && { parts: readPacked(reader, packing, 2 * count, badMessage) }),
  }
}

function readRollout(reader: Reader, format: RolloutFormat, finals: number): SharedRollout {
  const { steps, environments, observationSize, actions: choices, actionWidth, masked = false } = format
  const rows = steps * environments
  const experience: SharedRollout = {
    kind: 'rollout',
    observations: readObservations(reader, rows * observationSize),
    lastObservations: readObservations(reader, environments * observationSize),
    finalObservations: readObservations(reader, finals * observationSize),
    actions: choices === null ? readVector(reader, rows * actionWidth, 'an action', isWithinLimit) : readActions(reader, rows, choices),
    // The probability density of a continuous action can exceed 1, so its logarithm can be positive.
    logProbs: readVector(reader, rows, 'a log-probability', (value) => Number.isFinite(value) && (choices === null || value <= 0)),
    rewards: readVector(reader, rows, 'a reward', Number.isFinite),
    ...readTerminated(reader, rows, format),
    truncated: readFlags(reader, rows),
    ...(masked ? { masks: readMasks(reader, rows, format) } : {}),
  }
  checkDiscreteActions(experience, format)
  let truncated = 0
  for (const flag of experience.truncated) truncated += flag
  if (truncated !== finals) throw badMessage(`${truncated} of its steps are truncated and it brings ${finals} final observations`)
  return experience
}

/**
 * Checks that each discrete component of every action is in range and allowed by its mask. In a composite action, the discrete components
 * come first.
 */
function checkDiscreteActions({ actions, masks }: SharedRollout, format: RolloutFormat): void {
  const choices = discreteSizesOf(format)
  const flags = maskBytes(format)
  for (let row = 0; row * format.actionWidth < actions.length; row++) {
    let first = row * flags
    for (const [k, n] of choices.entries()) {
      const choice = actions[row * format.actionWidth + k]!
      if (choice >>> 0 !== choice || choice >= n) throw badMessage(`an action is ${choice} where there are ${n}`)
      if (masks !== undefined && masks[first + choice] !== 1) throw badMessage(`an action is ${choice}, which its mask forbids`)
      first += n
    }
  }
}

function isWithinLimit(value: number): boolean {
  return value >= -MAX_EXPERIENCE_VALUE && value <= MAX_EXPERIENCE_VALUE
}

function readObservations(reader: Reader, length: number): Float32Array {
  return readVector(reader, length, 'an observation', isWithinLimit)
}

function readVector(reader: Reader, length: number, what: string, fits: (value: number) => boolean): Float32Array {
  const bytes = reader.bytes(4 * length)
  const values = new Float32Array(length)
  readFloats(bytes, values)
  for (let i = 0; i < length; i++) if (!fits(values[i]!)) throw badMessage(`${what} is ${values[i]}`)
  return values
}

function readActions(reader: Reader, length: number, choices: number): Int32Array {
  if (4 * length > reader.remaining) throw badMessage('it ends within its actions')
  const actions = new Int32Array(length)
  for (let i = 0; i < length; i++) {
    const action = reader.u32()
    if (action >= choices) throw badMessage(`an action is ${action} where there are ${choices}`)
    actions[i] = action
  }
  return actions
}

function readTerminated(reader: Reader, rows: number, { agents }: RolloutFormat): Pick<SharedRollout, 'terminated' | 'absent'> {
  const flags = readFlags(reader, rows, agents === undefined ? 1 : ABSENT)
  if (!flags.includes(ABSENT)) return { terminated: flags }
  return { terminated: flags.map((flag) => Math.min(flag, 1)), absent: flags.map((flag) => (flag === ABSENT ? 1 : 0)) }
}

function readFlags(reader: Reader, length: number, largest = 1): Uint8Array {
  const flags = reader.bytes(length).slice()
  for (const flag of flags) if (flag > largest) throw badMessage(`a flag is ${flag}`)
  return flags
}

/** Reads action masks, and checks that each allows at least one option in every discrete component. */
function readMasks(reader: Reader, rows: number, format: ExperienceFormat): Uint8Array {
  const masks = readFlags(reader, rows * maskBytes(format))
  for (let first = 0; first < masks.length;) {
    for (const n of discreteSizesOf(format)) {
      const allowed = masks.indexOf(1, first)
      if (allowed === -1 || allowed >= first + n) throw badMessage('a mask forbids every action')
      first += n
    }
  }
  return masks
}

function badMessage(problem: string): GrapevineError {
  return new GrapevineError('bad_message', 'peer', `A message about experience was refused: ${problem}.`)
}

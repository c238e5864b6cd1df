/**
 * The manifest holds the settings that every peer of a run must agree on. It is deterministic CBOR of at most 64 KiB (512 KiB for a custom
 * training loop) and 8 levels of nesting. Its SHA-256 is the run id.
 *
 * A manifest contains ids, digests and names to compare, never code or a path to load. The schema uses zod/mini, which is a fifth of the
 * size of zod, because browser tabs load it.
 */

import { decode, encode } from 'cborg'
import { equals as equalBytes } from 'uint8arrays/equals'
import * as z from 'zod/mini'
import english from 'zod/v4/locales/en.js'
import type { StatedEnvironment } from '../ports/files.ts'
import type { Circumstances, Horizon, HorizonCounts, HyperValue, Sizing } from '../ports/learner-settings.ts'
import type { NetworkSpec } from '../ports/model.ts'
import type { ProgramSpec } from '../ports/program.ts'
import type { MomentsPolicy } from '../ports/replica.ts'
import type { SearchSpace } from '../ports/search-space.ts'
import type { Fault } from '../util/errors.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { sha256Hex } from '../util/sha256.ts'
import { faultOfCbor } from './cbor-scan.ts'
import {
  MAX_MANIFEST_BYTES,
  MAX_MANIFEST_DEPTH,
  MAX_MANIFEST_EDGES,
  MAX_MANIFEST_TEXT,
  MAX_NORMALISERS,
  MAX_PROGRAM_MANIFEST_BYTES,
} from './limits.ts'
import { PROTOCOL_VERSION } from './protocol.ts'
import { upgradeManifest } from './upgrade-manifest.ts'

export const HORIZON_COUNTS = ['peer', 'total'] as const satisfies readonly HorizonCounts[]

/** The largest `horizonSeconds`: 136 years. */
export const MAX_HORIZON_SECONDS = 0xffff_ffff

/** The learning rate is multiplied by sqrt(peers / from), at least 1 and at most `cap`. */
export interface RateRule {
  readonly rule: 'sqrt'
  readonly from: number
  readonly cap: number
}

/** The fields that every kind of manifest has. */
interface CommonFields {
  /** [major, minor]. A new field or value needs a new minor version, so that a peer which lacks it is told to upgrade. */
  readonly protocol: readonly [number, number]
  readonly name: string
  readonly averaging: {
    /** What peers send each other: how their parameters changed in an iteration, or whole parameters by the `strategy`. */
    readonly rule: 'changes' | 'snapshots'
    /** Whether trusted peers may train synchronously as a group, if their algorithm can average gradients. */
    readonly group: boolean
    /** With `changes`: the rollout size is a total for all peers, as in a tuned preset, so each peer may lower its `n_steps`. */
    readonly shortens?: true | undefined
    /** Set if a custom training loop switches from `snapshots` to `changes`, once it is seen to learn from whole rollouts. */
    readonly switches?: true | undefined
    readonly strategy: string
    /** The number of updates between averaging rounds. */
    readonly period: number
    /**
     * The relative distance between replicas (consensus distance) that peers aim for by adapting their periods. If absent, the period is
     * fixed.
     */
    readonly periodTarget?: number | undefined
    readonly codec: string
    /** The rule for choosing the peers to average with. */
    readonly partner: string
    /** The rule that limits the influence of faulty or malicious peers, such as `clip`. */
    readonly robust: string
    /** How the learning rate rises with the number of peers. If absent, the number of peers does not affect the learning rate. */
    readonly rate?: RateRule | undefined
    /** The largest factor by which rollouts and batches shrink as the swarm grows. If absent, they keep their size. */
    readonly shrink?: number | undefined
    /** In a swarm of more peers than this, `period` grows in proportion to their number. If absent, there is no such growth. */
    readonly stretch?: number | undefined
    /** What an averaging step does to the optimiser's moments. If absent, they are left unchanged. */
    readonly moments?: MomentsPolicy | undefined
    /** Nesterov momentum on the parameter change between averaging steps. If absent, there is none. */
    readonly outer?: { readonly learningRate: number; readonly momentum: number } | undefined
  }
  readonly seed: number
  /** 16 random bytes in hex, so that two runs with the same settings get different ids. */
  readonly nonce: string
}

/** The manifest of a run that uses Grapevine's own learners. */
export interface Manifest extends CommonFields {
  readonly program?: never
  readonly environment: StatedEnvironment
  readonly wrappers: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  readonly algorithm: {
    readonly id: string
    readonly hyperparameters: Readonly<Record<string, HyperValue>>
    readonly sizing?: Sizing
  } & Horizon &
    Circumstances
  readonly network: NetworkSpec
  /**
   * Experience sharing; if absent, none is shared. `share` is the fraction of a learner's data that may come from other peers, and 1 means
   * shared replay.
   */
  readonly experience?:
    | {
        readonly share: number
        /** If set, a peer shares transitions only while that is faster, and otherwise averages parameters as `averaging` specifies. */
        readonly auto?: true | undefined
      }
    | undefined
  /**
   * The hyperparameter ranges of a search, in which peers try different values instead of averaging. If absent, the run is not a search.
   */
  readonly search?: SearchSpace
  /** SHA-256 (hex) of the initial parameters as little-endian float32, in the order of the network's tensors. */
  readonly initialDigest: string
}

/**
 * The manifest of a run that custom training loops train. The fields that only `Manifest` has are typed as undefined here, so code can test
 * directly for the field that it needs.
 */
export interface ProgramManifest
  extends CommonFields,
    Readonly<Partial<Record<Exclude<keyof Manifest, keyof CommonFields | 'program'>, never>>> {
  readonly program: ProgramSpec
}

export type RunManifest = Manifest | ProgramManifest

/** The name of the environment or task, for display. */
export function taskOf(manifest: RunManifest): string {
  return manifest.program ? manifest.program.task : manifest.environment.id
}

/** The name of the algorithm, for display. */
export function algorithmOf(manifest: RunManifest): string {
  return manifest.algorithm?.id ?? 'a program'
}

/** Returns the manifest if Grapevine can run its environment and policy. Throws `program_learns` for the run of a custom training loop. */
export function requireOwn<T extends Omit<Manifest, 'initialDigest'>>(manifest: T | ProgramManifest): T {
  if (!manifest.program) return manifest
  const message = `A custom training loop trains this run (${manifest.program.task}), so Grapevine has no environment and no policy of it to run; do that in the training loop.`
  throw new GrapevineError('program_learns', 'local', message)
}

z.config(english())

/** Text that is safe to print on a terminal: no control or direction-changing characters, and no unpaired surrogates. */
const text = z.string().check(z.maxLength(MAX_MANIFEST_TEXT), z.regex(/^[^\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]*$/u, 'has control characters'))
const id = text.check(z.minLength(1))
/** A graph that says which peers average with each other, written as a list of edges. */
const edges = z.string().check(z.maxLength(MAX_MANIFEST_EDGES), z.regex(/^graph:[\d -]+$/))
const hex = (bytes: number) => z.string().check(z.regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`), `is not ${bytes} bytes in lower-case hex`))
const count = z.int().check(z.positive())
const whole = z.int().check(z.nonnegative())

const wellFormed = z.string().check(z.refine((value) => value.isWellFormed(), 'has broken surrogates'))
const key = wellFormed.check(z.refine((value) => value !== '__proto__', 'is a reserved key'))
const hyperValue = z.union([z.number(), wellFormed, z.boolean(), z.null()])
type Option = z.infer<typeof hyperValue> | readonly Option[] | { readonly [key: string]: Option }
const option: z.ZodMiniType<Option> = z.lazy(() => z.union([hyperValue, z.array(option), z.record(key, option)]))
const configured = { id, options: z.record(key, option) }

/** TensorFlow.js has tensors of at most six axes. */
const MAX_WEIGHT_AXES = 6

const activation = z.enum(['tanh', 'relu', 'silu', 'linear'])
const dense = { kind: z.literal('dense'), units: count, activation }
const otherLayers = [
  z.strictObject({
    kind: z.literal('conv'),
    filters: count,
    kernel: count,
    kernelWidth: z.exactOptional(count),
    stride: count,
    activation,
  }),
  z.strictObject({ kind: z.literal('layerNorm'), gain: z.exactOptional(z.number()) }),
] as const
const layer = z.discriminatedUnion('kind', [z.strictObject(dense), ...otherLayers])
const criticLayer = z.discriminatedUnion('kind', [
  z.strictObject({ ...dense, batchNorm: z.exactOptional(z.literal(true)) }),
  ...otherLayers,
])

const input = z.array(count).check(z.minLength(1), z.maxLength(4))
const shape = z.array(count).check(z.minLength(1), z.maxLength(3))
const rowRange = { start: z.int().check(z.minimum(0)), count, stride: count, size: count }
const table = z.strictObject({
  units: count,
  isSequence: z.exactOptional(z.literal(true)),
  actions: z.exactOptional(z.strictObject(rowRange)),
})
const part = { name: id, shape, layers: z.array(layer), table: z.exactOptional(table) }
const partsOf = <Part extends z.core.SomeType>(each: Part) => z.array(each).check(z.minLength(1))
const parts = partsOf(z.strictObject({ ...part, isCriticOnly: z.exactOptional(z.literal(true)) }))
const criticParts = partsOf(z.strictObject({ ...part, isShared: z.exactOptional(z.literal(true)) }))
const rows = z.exactOptional(z.array(z.strictObject({ table: id, ...rowRange })))
const headsOf = (each: typeof layer | typeof criticLayer) =>
  z.array(z.strictObject({ name: id, layers: z.array(each), size: count, gain: z.number(), rows })).check(z.minLength(1))
const layers = {
  torso: z.array(layer),
  heads: headsOf(layer),
  vectors: z.array(z.strictObject({ name: id, size: count, initial: z.number() })),
}

/**
 * A network: `parts` encode the parts of an observation, and feed the shared `torso` and then the `heads`. `memory` is the size of a GRU,
 * `critics` are SAC's Q-networks, and `own` is a custom model.
 */
export const networkSchema = z.strictObject({
  input,
  parts: z.exactOptional(parts),
  ...layers,
  memory: z.exactOptional(count),
  critics: z.exactOptional(z.strictObject({ input, parts: criticParts, ...layers, heads: headsOf(criticLayer) })),
  usefulRange: z.exactOptional(
    z.array(z.strictObject({ centre: z.number().check(z.gt(-1), z.lt(1)), radius: z.number().check(z.positive()) })),
  ),
  own: z.exactOptional(
    z.strictObject({
      id,
      digest: hex(32),
      weights: z.array(z.strictObject({ name: id, shape: z.array(count).check(z.maxLength(MAX_WEIGHT_AXES)) })).check(z.minLength(1)),
    }),
  ),
})

const commonFields = {
  protocol: z.tuple([z.literal(PROTOCOL_VERSION[0]), whole]),
  name: text,
  averaging: z.strictObject({
    rule: z.enum(['changes', 'snapshots']),
    group: z.boolean(),
    shortens: z.exactOptional(z.literal(true)),
    switches: z.exactOptional(z.literal(true)),
    strategy: id,
    period: count,
    periodTarget: z.exactOptional(z.number().check(z.positive())),
    codec: id,
    partner: z.union([id, edges]),
    robust: id,
    rate: z.exactOptional(
      z.strictObject({ rule: z.literal('sqrt'), from: z.number().check(z.gte(1)), cap: z.number().check(z.gte(1), z.lte(64)) }),
    ),
    shrink: z.exactOptional(z.int().check(z.gte(2), z.lte(64))),
    stretch: z.exactOptional(z.int().check(z.gte(2), z.lte(4_096))),
    moments: z.exactOptional(z.enum(['reset', 'averaged'])),
    outer: z.exactOptional(
      z.strictObject({ learningRate: z.number().check(z.positive(), z.lte(2)), momentum: z.number().check(z.gte(0), z.lt(1)) }),
    ),
  }),
  seed: whole,
  nonce: hex(16),
}

const files = z.strictObject({
  digests: z.array(z.tuple([id, hex(8)])),
  included: z.exactOptional(z.array(id)),
  excluded: z.exactOptional(z.array(id)),
})

const spaceParts = z.array(z.tuple([id, id]))

export const spacesSchema = z.strictObject({
  observation: spaceParts,
  action: spaceParts,
  masked: z.boolean(),
  timeLimit: z.exactOptional(z.nullable(count)),
  observationRange: z.exactOptional(text),
  actionRange: z.exactOptional(text),
  actionBounds: z.exactOptional(z.array(z.nullable(z.tuple([z.number(), z.number()])))),
  integers: z.exactOptional(
    z.array(
      z.strictObject({
        name: text,
        low: z.array(z.number()),
        high: z.array(z.number()),
        firstOutput: z.exactOptional(z.int().check(z.nonnegative())),
      }),
    ),
  ),
  offsets: z.exactOptional(z.array(z.tuple([whole, z.number()]))),
})

const originSchema = z.strictObject({
  file: z.exactOptional(text),
  digest: z.exactOptional(text),
  held: z.exactOptional(z.array(text)),
  numbers: z.exactOptional(configured.options),
})

/** Whether `value` can be the `origin` of an environment. */
export function isOrigin(value: unknown): boolean {
  return originSchema.safeParse(value).success
}

/** The fields of an environment that follow from its files, and that an edit (edit.ts) replaces. */
export const codeFields = {
  version: id,
  coversData: z.exactOptional(z.enum(['same', 'more'])),
  files: z.exactOptional(files),
  sharing: z.exactOptional(z.enum(['independent', 'unproven', 'shared', 'exclusive'])),
  origin: z.exactOptional(originSchema),
}

const searchRange = z.strictObject({
  low: z.number(),
  high: z.number(),
  scale: z.enum(['linear', 'log', 'horizon']),
  whole: z.exactOptional(z.literal(true)),
})

const ownSchema: z.ZodMiniType<Manifest> = z.strictObject({
  ...commonFields,
  environment: z.strictObject({
    ...configured,
    ...codeFields,
    players: z.exactOptional(z.literal(2)),
    opponent: z.exactOptional(id),
    spaces: z.exactOptional(spacesSchema),
  }),
  wrappers: z.array(z.strictObject(configured)),
  algorithm: z.strictObject({
    id,
    hyperparameters: z.record(key, hyperValue),
    // The horizon is where the hyperparameter schedules end: after a number of steps, after a time, or never (`horizonOpen`).
    horizonSteps: count,
    horizonCounts: z.exactOptional(z.enum(HORIZON_COUNTS)),
    horizonSeconds: z.exactOptional(z.int().check(z.positive(), z.lte(MAX_HORIZON_SECONDS))),
    horizonOpen: z.exactOptional(z.literal(true)),
    fitted: z.exactOptional(z.literal(true)),
    pretrained: z.exactOptional(z.literal(true)),
    freeInstances: z.exactOptional(z.literal(true)),
    episodeSteps: z.exactOptional(count),
    observationBytes: z.exactOptional(count),
    // A rollout has `perRoot` times the square root of the run's steps. `given` lists the sizes that the user has fixed.
    sizing: z.exactOptional(
      z.strictObject({
        rule: z.literal('root'),
        perRoot: z.number().check(z.positive()),
        minibatches: z.int().check(z.positive()),
        leastRollout: z.exactOptional(count),
        leastMinibatch: z.exactOptional(count),
        given: z.array(z.enum(['environments', 'batchSize'])),
      }),
    ),
  }),
  network: networkSchema,
  experience: z.exactOptional(z.strictObject({ share: z.number().check(z.positive(), z.lte(1)), auto: z.exactOptional(z.literal(true)) })),
  search: z.exactOptional(z.record(id, searchRange)),
  initialDigest: hex(32),
})

/** NumPy's arrays have at most 64 axes. */
const MAX_PARAMETER_AXES = 64

export const programSchema: z.ZodMiniType<ProgramSpec> = z.strictObject({
  task: id,
  // The digest of the training loop's settings that all peers must share.
  essential: hex(32),
  parameters: z
    .array(
      z.strictObject({
        name: id,
        shape: z.array(count).check(z.maxLength(MAX_PARAMETER_AXES)),
        type: z.enum(['float16', 'float32', 'float64']),
      }),
    )
    .check(z.minLength(1)),
  normalisers: z.array(count).check(z.maxLength(MAX_NORMALISERS)),
})

const programRunSchema: z.ZodMiniType<ProgramManifest> = z.strictObject({ ...commonFields, program: programSchema })

/** Deterministic CBOR of `manifest`: shortest numbers, keys sorted. Throws `bad_manifest` (a local fault) when a field is not usable. */
export function encodeManifest(manifest: RunManifest): Uint8Array {
  const bytes = encode(checked(manifest, 'local'))
  const fault = faultOfLength(bytes, manifest) ?? faultOfCbor(bytes, MAX_MANIFEST_DEPTH)
  if (fault !== null) throw badManifest('local', '', fault)
  return bytes
}

/**
 * Decodes a manifest from another peer or from a checkpoint. Throws `protocol_version` if a later version of Grapevine wrote it. For any
 * other problem it throws `bad_manifest` (the sender's fault), naming the field. Only the deterministic encoding is accepted, so that a
 * manifest has exactly one run id. That id is the hash of `bytes`, which encoding the result need not give again.
 */
export function decodeManifest(bytes: Uint8Array): RunManifest {
  const fault = overLimit(bytes, MAX_PROGRAM_MANIFEST_BYTES) ?? faultOfCbor(bytes, MAX_MANIFEST_DEPTH)
  if (fault !== null) throw badManifest('peer', '', fault)
  const value = decodeStrictly(bytes)
  const long = faultOfLength(bytes, value)
  if (long !== null) throw badManifest('peer', '', long)
  requireKnownVersion(value)
  const upgraded = upgradeManifest(value)
  const manifest = checked(upgraded, 'peer')
  // The schema drops a key named `__proto__` without an error, which the second comparison detects.
  const isCanonical = equalBytes(encode(value), bytes) && equalBytes(encode(manifest), encode(upgraded))
  if (!isCanonical) throw badManifest('peer', '', 'is not in canonical form')
  return manifest
}

/** SHA-256 of the encoded manifest, in hex. */
export function runId(bytes: Uint8Array): string {
  return sha256Hex(bytes)
}

function faultOfLength(bytes: Uint8Array, value: unknown): string | null {
  const ofProgram = schemaOf(value) === programRunSchema
  return overLimit(bytes, ofProgram ? MAX_PROGRAM_MANIFEST_BYTES : MAX_MANIFEST_BYTES)
}

function overLimit(bytes: Uint8Array, limit: number): string | null {
  return bytes.length > limit ? `is ${bytes.length} bytes long, over the limit of ${limit}` : null
}

function decodeStrictly(bytes: Uint8Array): unknown {
  try {
    return decode(bytes, {
      strict: true,
      rejectDuplicateMapKeys: true,
      allowUndefined: false,
      allowNaN: false,
      allowInfinity: false,
      allowBigInt: false,
    })
  } catch (error) {
    throw badManifest('peer', '', `is not valid CBOR (${messageOf(error)})`)
  }
}

/** Runs before the fields are validated, so that the user is told about the version rather than about the unknown fields that it brings. */
function requireKnownVersion(value: unknown): void {
  const [major, minor] = z.object({ protocol: z.tuple([z.int(), z.int()]) }).safeParse(value).data?.protocol ?? PROTOCOL_VERSION
  if ((major - PROTOCOL_VERSION[0] || minor - PROTOCOL_VERSION[1]) <= 0) return
  const [theirs, ours] = [`${major}.${minor}`, PROTOCOL_VERSION.join('.')]
  const message = `This run needs protocol ${theirs} and this machine has ${ours}, so upgrade Grapevine on this machine.`
  throw new GrapevineError('protocol_version', 'peer', message, { theirs, ours })
}

function schemaOf(value: unknown): z.ZodMiniType<RunManifest> {
  return typeof value === 'object' && value !== null && 'program' in value ? programRunSchema : ownSchema
}

function checked(value: unknown, fault: Fault): RunManifest {
  const result = schemaOf(value).safeParse(value)
  if (result.success) return result.data
  const issue = result.error.issues[0]!
  const path = issue.code === 'unrecognized_keys' ? [...issue.path, issue.keys[0]!] : issue.path
  const problem = issue.code === 'unrecognized_keys' ? 'is not known here' : issue.message
  throw badManifest(fault, path.map(String).join('.'), problem)
}

function badManifest(fault: Fault, field: string, problem: string): GrapevineError {
  const subject = field === '' ? 'The manifest' : `The manifest's field ${printable(field)}`
  const advice = fault === 'local' ? 'change that setting' : 'ask its creator which version of Grapevine the run needs'
  return new GrapevineError('bad_manifest', fault, `${subject} cannot be used: ${printable(problem)}; ${advice}.`, { field })
}

/** Makes text safe to print on a terminal. Field names can come from untrusted peers. */
function printable(value: string): string {
  return value.replace(/[\p{C}\p{Z}]/gu, ' ').slice(0, MAX_MANIFEST_TEXT)
}

/**
 * What a data folder keeps of the trusted peers of a run, in `swarm/RUN/`: `peers.json` says who they are and where they were last seen, and
 * `PEER.safetensors` is the best checkpoint of each, without what only training needs, and in a search with its members. The list is a hint: one that cannot be read counts as empty.
 */
import * as z from 'zod/mini'
import type { LearnerState } from '../ports/replica.ts'
import type { Storage } from '../ports/storage.ts'
import { equalBytes } from '../util/bytes.ts'
import { GrapevineError } from '../util/errors.ts'
import { decodeManifest, requireOwn, runId } from '../wire/manifest.ts'
import { type Checkpoint, decodeCheckpoint } from './checkpoint-file.ts'
import { isMemberField, memberLengths } from './member-policies.ts'
import { digitsOf } from './numbered-files.ts'

/** Arrays of one normaliser in a saved state: the first holds two counts, each of the others one number per value. */
const NORMALISER_PARTS = 5

const peerSchema = z.object({
  id: z.string().check(z.regex(/^\w+$/)),
  name: z.nullable(z.string()),
  addresses: z.array(z.string()),
  /** By this machine's clock; null: no policy of it is kept. */
  fetchedAtUnixSeconds: z.nullable(z.number()),
})

const rosterSchema = z.object({
  /** Of the folder's own peer. */
  name: z.nullable(z.string()),
  /** Absolute; null: the swarm has no key, or it was not given as a file. */
  swarmKeyFile: z.nullable(z.string()),
  peers: z.array(peerSchema),
})

export type KnownPeer = z.infer<typeof peerSchema>
export type Roster = z.infer<typeof rosterSchema>

/** What a checkpoint must agree with to be played as one of a run. */
export interface PolicyShape {
  readonly manifestBytes: Uint8Array
  readonly parameterCount: number
  /** Values of each normaliser. */
  readonly normaliserSizes: readonly number[]
}

/** `run`: its id in hex, here and below. */
export async function loadRoster(storage: Storage, run: string): Promise<Roster> {
  const bytes = await storage.read(rosterName(run))
  try {
    return rosterSchema.parse(JSON.parse(new TextDecoder().decode(bytes ?? undefined)))
  } catch {
    return { name: null, swarmKeyFile: null, peers: [] }
  }
}

export function saveRoster(storage: Storage, run: string, roster: Roster): Promise<void> {
  return storage.write(rosterName(run), new TextEncoder().encode(`${JSON.stringify(roster, null, 2)}\n`))
}

export function policyName(run: string, peer: string): string {
  return `swarm/${digitsOf(run)}/${peer}.safetensors`
}

/** What acting needs of a saved state. */
export function actingState(state: LearnerState): LearnerState {
  return Object.fromEntries(
    Object.entries(state).filter(([name]) => name === 'parameters' || name.startsWith('normaliser/') || isMemberField(name)),
  )
}

export function shapeOf({ manifestBytes, state }: Checkpoint): PolicyShape {
  const normaliserSizes: number[] = []
  while (state[`normaliser/${normaliserSizes.length}/1`] !== undefined)
    normaliserSizes.push(state[`normaliser/${normaliserSizes.length}/1`]!.length)
  return { manifestBytes, parameterCount: state.parameters!.length, normaliserSizes }
}

/** Another peer's policy. Throws `bad_checkpoint` unless it is whole, of this very run, and holds the finite numbers that `shape` calls for, and no more. */
export function checkedPolicy(bytes: Uint8Array, shape: PolicyShape): Checkpoint {
  const checkpoint = decodeCheckpoint(bytes)
  const { facts, state, manifestBytes } = checkpoint
  if (!equalBytes(manifestBytes, shape.manifestBytes) || facts.run !== runId(manifestBytes)) throw unusable('it is of another run')
  const { search: space } = requireOwn(decodeManifest(manifestBytes))
  const lengths = new Map([['parameters', shape.parameterCount], ...(space === undefined ? [] : memberLengths(state, { ...shape, space }))])
  for (const [i, size] of shape.normaliserSizes.entries())
    for (let part = 0; part < NORMALISER_PARTS; part++) lengths.set(`normaliser/${i}/${part}`, part === 0 ? 2 : size)
  const fits = Object.keys(state).length === lengths.size && [...lengths].every(([name, length]) => state[name]?.length === length)
  if (!fits || !(state.parameters instanceof Float32Array)) throw unusable("its tensors do not fit the run's network")
  if (!Object.values(state).every((values) => values.every(Number.isFinite))) throw unusable('it holds numbers that are not finite')
  return checkpoint
}

function rosterName(run: string): string {
  return `swarm/${digitsOf(run)}/peers.json`
}

function unusable(problem: string): GrapevineError {
  return new GrapevineError('bad_checkpoint', 'peer', `A peer's policy cannot be used: ${problem}.`, { problem })
}

/**
 * What a data folder stores about a run's trusted peers, in `swarm/RUN/`. `peers.json` lists them with their last known addresses; it is
 * only a hint, so an unreadable list counts as empty. `PEER.safetensors` is each peer's best checkpoint, without the state that only
 * training needs. In a hyperparameter search, it includes that peer's candidates.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import * as z from 'zod/mini'
import type { LearnerState } from '../ports/replica.ts'
import type { Storage } from '../ports/storage.ts'
import { GrapevineError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'
import { decodeManifest, requireOwn, runId } from '../wire/manifest.ts'
import { candidateLengths, isCandidateField } from './candidate-policies.ts'
import { type Checkpoint, decodeCheckpoint } from './checkpoint-file.ts'
import { digitsOf } from './numbered-files.ts'

/** The number of arrays per normaliser in a saved state. The first holds two counts, and each of the others has one number per value. */
const NORMALISER_PARTS = 5

const peerSchema = z.object({
  id: z.string().check(z.regex(/^\w+$/)),
  name: z.nullable(z.string()),
  addresses: z.array(z.string()),
  /** When the peer's policy was last fetched, by this machine's clock, or null if none is stored. */
  fetchedAtUnixSeconds: z.nullable(z.number()),
})

/** Further fields are kept when the roster is saved again, because upgrade-folder.ts reads one. */
const rosterSchema = z.looseObject({
  /** The name of the peer that owns this data folder. */
  name: z.nullable(z.string()),
  peers: z.array(peerSchema),
})

export type KnownPeer = z.infer<typeof peerSchema>
export type Roster = z.infer<typeof rosterSchema>

/** What a checkpoint must match in order to be played as a policy of a run. */
export interface PolicyShape {
  readonly manifestBytes: Uint8Array
  readonly parameterCount: number
  /** The number of values in each normaliser. */
  readonly normaliserSizes: readonly number[]
}

/** Loads the list of trusted peers from `peers.json`. `run` is the run's id in hex. */
export async function loadRoster(storage: Storage, run: string): Promise<Roster> {
  const bytes = await storage.read(rosterName(run))
  return rosterSchema.safeParse(parsedJson(bytes)).data ?? { name: null, peers: [] }
}

export function saveRoster(storage: Storage, run: string, roster: Roster): Promise<void> {
  return storage.write(rosterName(run), new TextEncoder().encode(`${JSON.stringify(roster, null, 2)}\n`))
}

export function policyName(run: string, peer: string): string {
  return `swarm/${digitsOf(run)}/${peer}.safetensors`
}

/**
 * The file name for a peer's earlier best policy (the "rival"). That file is used while the file `policyName` holds a later policy that has
 * not been compared with it.
 */
export function rivalName(run: string, peer: string): string {
  return policyName(run, `${peer}.rival`)
}

/** The parts of a saved state that are needed to act. */
export function actingState(state: LearnerState): LearnerState {
  return Object.fromEntries(
    Object.entries(state).filter(([name]) => name === 'parameters' || name.startsWith('normaliser/') || isCandidateField(name)),
  )
}

export function shapeOf({ manifestBytes, state }: Checkpoint): PolicyShape {
  const normaliserSizes: number[] = []
  while (state[`normaliser/${normaliserSizes.length}/1`] !== undefined)
    normaliserSizes.push(state[`normaliser/${normaliserSizes.length}/1`]!.length)
  return { manifestBytes, parameterCount: state.parameters!.length, normaliserSizes }
}

/**
 * Decodes and validates another peer's policy. Throws `bad_checkpoint` unless it is intact, belongs to this run, and has exactly the
 * tensors that `shape` requires, with finite values.
 */
export function checkedPolicy(bytes: Uint8Array, shape: PolicyShape): Checkpoint {
  const checkpoint = decodeCheckpoint(bytes)
  const { facts, state, manifestBytes } = checkpoint
  if (!equalBytes(manifestBytes, shape.manifestBytes) || facts.run !== runId(manifestBytes)) throw unusable('it is of another run')
  const { search: space } = requireOwn(decodeManifest(manifestBytes))
  const lengths = new Map([
    ['parameters', shape.parameterCount],
    ...(space === undefined ? [] : candidateLengths(state, { ...shape, space })),
  ])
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

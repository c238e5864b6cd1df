import type { RunningMoments } from '../envs/wrappers/moments.ts'
import type { LearnerState } from '../ports/replica.ts'
import type { Algorithm } from './algorithms/algorithm.ts'
import type { RunPosition } from './position.ts'
import {
  arenaField,
  normaliserFields,
  optimiserFields,
  type Room,
  restoreFields,
  type StateFields,
  saveFields,
  withNewEpisodes,
} from './state.ts'

import type { UpdateCounts } from './update-counts.ts'

/** The field for the number of a shard's environments. It is saved only if that number is not the manifest's. */
const ENVIRONMENTS_FIELD = 'environmentCount'

export interface LearnerParts {
  readonly algorithm: Algorithm
  readonly normalisers: readonly RunningMoments[]
  readonly position: RunPosition
  readonly counts: UpdateCounts
  /** The number of environments of this shard, and the number that the manifest states. */
  readonly environments: { readonly own: number; readonly stated: number }
}

type Saved = { readonly parts: LearnerParts } & Record<'selfPlay' | 'population', { state(fields: StateFields): void } | null>

export function learnerFields(fields: StateFields, { parts, selfPlay, population }: Saved, replay: boolean): void {
  const { algorithm, normalisers, position, counts } = parts
  const { network, parameters, target, update, episodes } = algorithm
  arenaField(fields, 'parameters', network, parameters)
  if (target !== null) arenaField(fields, 'target', network, target)
  optimiserFields(fields.under('optimiser'), network, update.optimiser)
  fields.numbers(
    'counters',
    () => [counts.updates, counts.badUpdates, counts.badInARow, counts.adoptedVersion, position.adoptedSteps],
    ([updates, badUpdates, badInARow, adoptedVersion, adoptedSteps]) => {
      Object.assign(counts, { updates, badUpdates, badInARow, adoptedVersion })
      position.adoptedSteps = adoptedSteps!
    },
  )
  episodes.state(fields.under('episodes'))
  // The position needs the episodes' count of steps.
  position.state(fields)
  // Restore the normalisers before the environments, which may reset and add their first observations to the statistics.
  normaliserFields(fields, normalisers)
  shardFields(fields, parts, replay)
  selfPlay?.state(fields.under('game'))
  population?.state(fields.under('search'))
}

/** What each shard has of its own: its environments and random streams. */
function shardFields(fields: StateFields, { algorithm, environments: { own, stated } }: LearnerParts, replay: boolean): void {
  if (!fields.restoring && own !== stated) fields.array(ENVIRONMENTS_FIELD, Float64Array.of(own))
  algorithm.state(fields.under('algorithm'), replay)
}

/** Saves a shard that follows another. */
export function saveShard(parts: LearnerParts, room: Room): LearnerState {
  return saveFields((fields) => shardFields(fields, parts, false), room)
}

export function restoreShard(parts: LearnerParts, state: LearnerState): void {
  restoreFields(fitted(state, parts), (fields) => shardFields(fields, parts, false))
}

/** Leaves out the saved environments if this shard has another number of them. */
export function fitted(state: LearnerState, { environments: { own, stated } }: LearnerParts): LearnerState {
  return (state[ENVIRONMENTS_FIELD]?.[0] ?? stated) === own ? state : withNewEpisodes(state, 0)
}

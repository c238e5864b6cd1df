import type { RunningMoments } from '../envs/wrappers/moments.ts'
import type { LearnerState } from '../ports/replica.ts'
import type { Algorithm } from './algorithms/algorithm.ts'
import { withNewEpisodes } from './new-episodes.ts'
import type { RunPosition } from './position.ts'
import { arenaField, normaliserFields, optimiserFields, type Room, restoreFields, type StateFields, saveFields } from './state.ts'

import type { UpdateCounts } from './update-counts.ts'

/** The checkpoint field for a shard's number of environments. It is saved only if the number differs from the run's hyperparameter. */
const ENVIRONMENTS_FIELD = 'environmentCount'

export interface LearnerParts {
  readonly algorithm: Algorithm
  readonly normalisers: readonly RunningMoments[]
  readonly position: RunPosition
  readonly counts: UpdateCounts
  /** `own` is the number of environments that this shard steps, and `stated` is the number in the run's hyperparameters. */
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
  // Restore the episodes before the position, which is computed from their step count.
  position.state(fields)
  // Restore the normalisers before the environments, which may reset and add their first observations to the statistics.
  normaliserFields(fields, normalisers)
  shardFields(fields, parts, replay)
  selfPlay?.state(fields.under('game'))
  population?.state(fields.under('search'))
}

/** Saves or restores the state that differs between shards (the threads of one peer): the environments and the random streams. */
function shardFields(fields: StateFields, { algorithm, environments: { own, stated } }: LearnerParts, replay: boolean): void {
  if (!fields.restoring && own !== stated) fields.array(ENVIRONMENTS_FIELD, Float64Array.of(own))
  algorithm.state(fields.under('algorithm'), replay)
}

/** Saves a shard other than the first. The parameters are left out, because such a shard gets them from the first one. */
export function saveShard(parts: LearnerParts, room: Room): LearnerState {
  return saveFields((fields) => shardFields(fields, parts, false), room)
}

export function restoreShard(parts: LearnerParts, state: LearnerState): void {
  restoreFields(fitted(state, parts), (fields) => shardFields(fields, parts, false))
}

/** Returns `state`, without the saved environments if they were saved with a different number of environments than this shard has. */
export function fitted(state: LearnerState, { environments: { own, stated } }: LearnerParts): LearnerState {
  return (state[ENVIRONMENTS_FIELD]?.[0] ?? stated) === own ? state : withNewEpisodes(state, 0)
}

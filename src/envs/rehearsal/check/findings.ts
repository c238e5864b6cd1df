/**
 * The messages, each with a remedy, for faults that would spoil training without raising an error. They are found by playing a few random
 * steps (envs/rehearsal), or by Python when it inspects the environment. The start of a run and `envs --check` both use them.
 */

import { assignment } from '../../../util/advice.ts'
import { type Outside, outsideText } from '../../contents/bounds.ts'
import type { EnvironmentSpec } from '../../contract/types.ts'
import { sourceOf } from '../../identity/source.ts'

export function identicalEpisodesText(id: string): string {
  const source = sourceOf(id).inPython ? 'self.np_random, which super().reset(seed=seed) seeds' : 'a generator that reset({ seed }) seeds'
  return `Copies of ${id} play identical episodes although their seeds differ, so training sees each episode several times. It may have a generator with a fixed seed, or go through a list in order. Draw from ${source}, or use one copy with ${assignment('environments', 1)}.`
}

export const GLOBAL_RANDOM_TEXT =
  'It draws from the global random or numpy.random. Every seeded reset seeds them, so a run repeats, but its instances share one stream; draw from self.np_random to give each its own.'

/** The advice that ends a message about different episodes from the same seed. */
export function seedingHint(id: string): string {
  return sourceOf(id).inPython
    ? 'draw from self.np_random, which super().reset(seed=seed) seeds, and keep no state between episodes or instances'
    : 'draw from a generator that reset({ seed }) seeds, not from Math.random'
}

export function farOutsideText(outside: Outside, normalised: boolean): string {
  const then = normalised
    ? 'They are normalised, whatever the bounds say; correct the bounds of the observation space.'
    : 'They are not normalised, so the policy may learn nothing; correct the bounds of the observation space, and scale large values in the environment.'
  return `Observations lie far outside their bounds (${outsideText(outside)}). ${then}`
}

/** One warning for each wrapper inside the environment that keeps running statistics, which Grapevine cannot save. */
export function unsavedTexts({ unsaved = [] }: EnvironmentSpec, only?: 'observations' | 'rewards'): string[] {
  return unsaved
    .filter(({ of }) => of === (only ?? of))
    .map(({ name, of }) =>
      of === 'rewards'
        ? `${name} keeps running statistics of rewards inside the environment, which are not saved or shared. If it scales rewards with them, the reported returns are the scaled ones. Then leave that scaling out: PPO and A2C normalise rewards themselves (wrapper normaliseRewards) and report the true returns.`
        : `${name} keeps running statistics of observations inside the environment, which are not saved or shared: evaluation, a resumed run, other peers and an exported policy see differently scaled observations. Remove it: PPO, A2C and SAC normalise observations themselves (wrapper normaliseObservations) and save the statistics with the policy.`,
    )
}

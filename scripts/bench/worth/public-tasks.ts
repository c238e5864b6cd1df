/**
 * The public half of the yardstick: environments that other people wrote (public/environments.py), made under a name that no preset has.
 * They need a python3 with public/requirements.txt.
 */

export interface PublicTask {
  readonly steps: number
  /** The episodes of each scoring. They take a few thousand steps together, or more where single episodes differ much. */
  readonly episodes: number
  /** The mean return of random actions, which scores 0. */
  readonly random: number
  /** A good return after `steps` steps, which scores 1. public/README.md has the sources. */
  readonly good: number
  /** Set if the task has had no part in choosing the present defaults. Do not run such a task in a search. */
  readonly isHeldOut?: true
}

export const PUBLIC: Readonly<Record<string, PublicTask>> = {
  Lander: { steps: 160_000, episodes: 16, random: -182, good: 200 },
  Biped: { steps: 100_000, episodes: 3, random: -100, good: 220 },
  Swingup: { steps: 100_000, episodes: 8, random: -5, good: 950 },
  Motorboat: { steps: 100_000, episodes: 4, random: -196, good: 436 },
  Obstacles: { steps: 100_000, episodes: 16, random: 0, good: 0.9 },
  Hopper: { steps: 100_000, episodes: 4, random: 18, good: 2_000 },
  Walker: { steps: 100_000, episodes: 4, random: 1, good: 1_200 },
  FourRoom: { steps: 100_000, episodes: 1, random: 2.3, good: 8 },
  Flappy: { steps: 100_000, episodes: 16, random: -7.4, good: 57 },
  LanderBox: { steps: 100_000, episodes: 16, random: -210, good: 200 },
  LavaGap: { steps: 100_000, episodes: 16, random: 0.014, good: 0.95, isHeldOut: true },
  Sailboat: { steps: 100_000, episodes: 4, random: -206, good: 255, isHeldOut: true },
  Resources: { steps: 100_000, episodes: 32, random: 0.02, good: 1.42, isHeldOut: true },
  DoublePole: { steps: 100_000, episodes: 4, random: 50, good: 9_100, isHeldOut: true },
  Reacher: { steps: 100_000, episodes: 32, random: -43, good: -3.75, isHeldOut: true },
}

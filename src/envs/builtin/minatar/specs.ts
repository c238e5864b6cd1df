/**
 * The registry entries of MinAtar's five games: -v0 has all six actions, and -v1 only those that have an effect. The options are
 * `stickyProbability` (default 0.1) and `ramping` (default true). The original has no time limit, and a good Breakout policy never loses,
 * so episodes are truncated at 10,000 steps here.
 */
import { GrapevineError } from '../../../util/errors.ts'
import { readOptions } from '../../contract/options/options.ts'
import { Pcg64Rows } from '../../contract/pcg64.ts'
import type { EnvironmentSpec } from '../../contract/types.ts'
import { singleOf, vectorOf } from '../rows.ts'
import { ALL_ACTIONS, DOWN, FIRE, LEFT, NOOP, RIGHT, UP } from './actions.ts'
import { type GameName, makeGame } from './games.ts'
import type { GridRows } from './grid-rows.ts'

const MAX_EPISODE_STEPS = 10_000

/** The display names of the actions, indexed by MinAtar's action number. */
const ACTION_NAMES = ['nothing', 'left', 'up', 'right', 'down', 'fire']

const games: readonly { name: GameName; description: string; channels: readonly string[]; minimal: readonly number[] }[] = [
  {
    name: 'Breakout',
    description: 'break bricks with a ball; 1 a brick, over when the ball is missed',
    channels: ['paddle', 'ball', 'trail', 'brick'],
    minimal: [NOOP, LEFT, RIGHT],
  },
  {
    name: 'Asterix',
    description: 'gather gold, avoid enemies; 1 a piece, over at a touch',
    channels: ['player', 'enemy', 'trail', 'gold'],
    minimal: [NOOP, LEFT, UP, RIGHT, DOWN],
  },
  {
    name: 'Freeway',
    description: 'lead a chicken across eight lanes; 1 a crossing, over after 2,501 steps',
    channels: ['chicken', 'car', 'speed 1', 'speed 2', 'speed 3', 'speed 4', 'speed 5'],
    minimal: [NOOP, UP, DOWN],
  },
  {
    name: 'Seaquest',
    description: 'shoot fish, save divers, mind the oxygen; 1 a hit, up to 10 for six divers, over at a touch or without air',
    channels: [
      'own bow',
      'own stern',
      'own bullet',
      'trail',
      'enemy bullet',
      'fish',
      'enemy submarine',
      'oxygen',
      'divers on board',
      'diver',
    ],
    minimal: ALL_ACTIONS,
  },
  {
    name: 'SpaceInvaders',
    description: 'shoot aliens that march down; 1 each, over when hit or overrun',
    channels: ['cannon', 'alien', 'alien to the left', 'alien to the right', 'own bullet', 'enemy bullet'],
    minimal: [NOOP, LEFT, RIGHT, FIRE],
  },
]

export const MINATAR: readonly EnvironmentSpec[] = games.flatMap(({ name, description, channels, minimal }) =>
  [ALL_ACTIONS, minimal].map((actions, version): EnvironmentSpec => {
    const id = `MinAtar/${name}-v${version}`
    const build = (count: number, options: Readonly<Record<string, unknown>>): GridRows => {
      const { stickyProbability, ramping } = readOptions(id, options, { stickyProbability: 0.1, ramping: true })
      if (stickyProbability < 0 || stickyProbability > 1)
        throw new GrapevineError(
          'option',
          'local',
          `Option "stickyProbability" of ${id} must lie in 0 to 1, but it is ${stickyProbability}.`,
          { id },
        )
      return makeGame(name, count, { streams: new Pcg64Rows(count), stickyProbability, ramping, actions })
    }
    return {
      id,
      version: '1',
      description,
      threshold: null,
      maxEpisodeSteps: MAX_EPISODE_STEPS,
      actionNames: actions.map((action) => ACTION_NAMES[action]!),
      observationNames: channels,
      make: (options) => singleOf(build(1, options)),
      makeVector: (count, options, limit) => vectorOf(build(count, options), limit),
    }
  }),
)

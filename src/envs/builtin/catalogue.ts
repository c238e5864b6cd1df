/** The environments that come with Grapevine. */

import { type NumberOption, readNumbers, refuseOptions } from '../contract/options/options.ts'
import type { EnvironmentSpec } from '../contract/types.ts'
import { AcrobotRows } from './classic/acrobot.ts'
import { CARTPOLE_OPTIONS, CartPoleRows } from './classic/cartpole.ts'
import { MountainCarContinuousRows, MountainCarRows } from './classic/mountain-car.ts'
import { PendulumRows } from './classic/pendulum.ts'
import { ConnectFourRows } from './connect-four/connect-four.ts'
import { searchMove } from './connect-four/search.ts'
import { DeepSeaRows } from './deep-sea/deep-sea.ts'
import { DEEP_SEA_OPTIONS } from './deep-sea/options.ts'
import { kuhnExploitability, kuhnPositions } from './kuhn-poker/exploitability.ts'
import { KuhnPokerRows } from './kuhn-poker/kuhn-poker.ts'
import { LanderRows } from './lander/lander.ts'
import { MINATAR } from './minatar/specs.ts'
import { type Rows, singleOf, vectorOf } from './rows.ts'
import { withCompanions } from './spread/companions.ts'
import { AGENTS, SpreadRows } from './spread/spread.ts'

type Facts = Omit<EnvironmentSpec, 'make' | 'makeVector'>

/** Builds the registry entry of an environment that takes no options. */
function plain(facts: Facts, build: (count: number) => Rows, buildOne: () => Rows = () => build(1)): EnvironmentSpec {
  return {
    ...facts,
    make(options) {
      refuseOptions(facts.id, options)
      return singleOf(buildOne())
    },
    makeVector(count, options, maxEpisodeSteps) {
      refuseOptions(facts.id, options)
      return vectorOf(build(count), maxEpisodeSteps)
    },
  }
}

/** Builds the registry entry of an environment that takes numeric options. */
function tunable<Name extends string>(
  facts: Facts,
  options: Readonly<Record<Name, NumberOption>>,
  build: (count: number, chosen: Readonly<Record<Name, number>>) => Rows,
): EnvironmentSpec {
  return {
    ...facts,
    options,
    make: (given) => singleOf(build(1, readNumbers(facts.id, given, options))),
    makeVector: (count, given, maxEpisodeSteps) => vectorOf(build(count, readNumbers(facts.id, given, options)), maxEpisodeSteps),
  }
}

const LANDER_VALUES = ['x', 'y', 'x velocity', 'y velocity', 'angle', 'angular velocity', 'left leg touches', 'right leg touches']

export const BUILTIN: readonly EnvironmentSpec[] = [
  tunable(
    {
      id: 'CartPole-v1',
      version: '1',
      description: 'keep a pole upright on a cart; 1 a step until it falls or the cart leaves',
      threshold: 475,
      maxEpisodeSteps: 500,
      actionNames: ['left', 'right'],
      observationNames: ['cart position', 'cart velocity', 'pole angle', 'pole velocity'],
    },
    CARTPOLE_OPTIONS,
    (count, physics) => new CartPoleRows(count, physics),
  ),
  plain(
    {
      id: 'Acrobot-v1',
      version: '1',
      description: 'swing the tip of two links above the bar; -1 a step until it is there',
      threshold: -100,
      maxEpisodeSteps: 500,
      actionNames: ['torque -1', 'no torque', 'torque 1'],
      observationNames: ['cosine of angle 1', 'sine of angle 1', 'cosine of angle 2', 'sine of angle 2', 'velocity 1', 'velocity 2'],
    },
    (count) => new AcrobotRows(count),
  ),
  plain(
    {
      id: 'MountainCar-v0',
      version: '1',
      description: 'rock a weak car up to the flag; -1 a step until it is there',
      threshold: -110,
      maxEpisodeSteps: 200,
      actionNames: ['left', 'nothing', 'right'],
      observationNames: ['position', 'velocity'],
    },
    (count) => new MountainCarRows(count),
  ),
  plain(
    {
      id: 'MountainCarContinuous-v0',
      version: '1',
      description: 'the same with a continuous force; 100 at the flag, minus a tenth of the squared force each step',
      threshold: 90,
      maxEpisodeSteps: 999,
      observationNames: ['position', 'velocity'],
    },
    (count) => new MountainCarContinuousRows(count),
  ),
  plain(
    {
      id: 'Pendulum-v1',
      version: '1',
      description: 'swing a pendulum up and hold it; minus angle, speed and torque squared each step, at best 0',
      threshold: null,
      maxEpisodeSteps: 200,
      observationNames: ['cosine of angle', 'sine of angle', 'velocity'],
    },
    (count) => new PendulumRows(count),
  ),
  plain(
    {
      id: 'LunarLander-v3',
      version: '1',
      description: 'land between two flags with four engine settings; shaped reward, 100 at rest, -100 for a crash',
      threshold: 200,
      maxEpisodeSteps: 1000,
      actionNames: ['nothing', 'left engine', 'main engine', 'right engine'],
      observationNames: LANDER_VALUES,
    },
    (count) => new LanderRows(count, false),
  ),
  plain(
    {
      id: 'LunarLanderContinuous-v3',
      version: '1',
      description: 'the same with continuous engines',
      threshold: 200,
      maxEpisodeSteps: 1000,
      observationNames: LANDER_VALUES,
    },
    (count) => new LanderRows(count, true),
  ),
  plain(
    {
      id: 'Spread-v0',
      version: '1',
      description: 'three agents cover three landmarks; minus the uncovered distances and 1 a collision each step',
      threshold: -20,
      maxEpisodeSteps: 25,
      agents: AGENTS,
    },
    (count) => new SpreadRows(count),
    () => withCompanions(new SpreadRows(1)),
  ),
  tunable(
    {
      id: 'DeepSea-v0',
      version: '1',
      description: 'sink through a grid; each step right costs a little, only going right all the way pays 1',
      threshold: 0.9,
      maxEpisodeSteps: null,
    },
    DEEP_SEA_OPTIONS,
    (count, chosen) => new DeepSeaRows(count, chosen),
  ),
  plain(
    {
      id: 'ConnectFour-v0',
      version: '1',
      description: 'two players drop discs in turns; 1 for four in a line, -1 for a loss; opponents search-2 and search-4',
      threshold: 0.9,
      maxEpisodeSteps: null,
      players: 2,
      masked: true,
      actionNames: Array.from({ length: 7 }, (_, column) => `column ${column + 1}`),
      observationNames: ['own discs', "opponent's discs"],
      opponents: {
        'search-2': (observation, _, random) => searchMove(2, observation, random),
        'search-4': (observation, _, random) => searchMove(4, observation, random),
      },
    },
    (count) => new ConnectFourRows(count),
  ),
  plain(
    {
      id: 'KuhnPoker-v0',
      version: '1',
      description: 'two players bet on one hidden card each; the chips won in a hand, 1 or 2; exact exploitability',
      threshold: null,
      maxEpisodeSteps: null,
      players: 2,
      masked: false,
      actionNames: ['pass', 'bet'],
      observationNames: ['jack', 'queen', 'king', 'first move: pass', 'first move: bet', 'second move: pass', 'second move: bet'],
      solvable: { positions: () => kuhnPositions(), exploitability: (probabilities) => kuhnExploitability(probabilities) },
    },
    (count) => new KuhnPokerRows(count),
  ),
  ...MINATAR,
]

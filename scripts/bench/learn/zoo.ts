/**
 * What rl-zoo3 reached, with one agent each and the older -v3 of the robots. Evaluations: `benchmark.md` of DLR-RM/rl-baselines3-zoo. In
 * training: `0.monitor.csv` of each agent in DLR-RM/rl-trained-agents.
 */

export interface ZooFigure {
  /** Of the environment; one of Atari's is four frames. */
  readonly steps: number
  /** Which of a seed's returns it stands beside. */
  readonly kind: 'training' | 'deterministic' | 'stochastic'
  readonly meanReturn: number
}

/** By algorithm and environment. */
const FIGURES: Readonly<Record<string, ZooFigure>> = {
  'ppo gym:HalfCheetah-v5': { steps: 1e6, kind: 'deterministic', meanReturn: 5_819 },
  'ppo gym:Hopper-v5': { steps: 1e6, kind: 'deterministic', meanReturn: 2_410 },
  'ppo gym:Walker2d-v5': { steps: 1e6, kind: 'deterministic', meanReturn: 3_479 },
  'ppo gym:Ant-v5': { steps: 1e6, kind: 'deterministic', meanReturn: 1_327 },
  'ppo gym:Swimmer-v5': { steps: 1e6, kind: 'deterministic', meanReturn: 282 },
  'ppo gym:BipedalWalker-v3': { steps: 5e6, kind: 'deterministic', meanReturn: 213 },
  'ppo gym:PongNoFrameskip-v4': { steps: 10e6, kind: 'stochastic', meanReturn: 21 },
  'ppo gym:BreakoutNoFrameskip-v4': { steps: 10e6, kind: 'stochastic', meanReturn: 398 },
  'sac gym:HalfCheetah-v5': { steps: 200e3, kind: 'training', meanReturn: 6_204 },
  'sac gym:Hopper-v5': { steps: 200e3, kind: 'training', meanReturn: 2_018 },
}

/** null: none is on record here. */
export function zooFigure(algorithm: string, environment: string): ZooFigure | null {
  return FIGURES[`${algorithm} ${environment}`] ?? null
}

/** Misspelt names do not compile, and the calls of earlier releases do. This file is never run: `npm run check` compiles it. */
import { type EnvironmentLike, type ScenarioFault, type SimulationChoices, simulate, type TrainOptions, train } from 'grapevine-rl'

class Plain {
  observationSpace = { kind: 'discrete', n: 2 } as const
  actionSpace = { kind: 'discrete', n: 2 } as const
  reset() {
    return { observation: 0 }
  }
  step(action: number) {
    return { observation: 0, reward: action, terminated: true, truncated: false }
  }
}

class Shop extends Plain {
  readonly fee: number
  constructor({ fee = 1 }: { fee?: number; size?: number } = {}) {
    super()
    this.fee = fee
  }
}

const make = async (options: { fee: number }) => new Shop(options)

export async function misspelt(): Promise<void> {
  // @ts-expect-error The option is `fee`.
  await train(Shop, { envKwargs: { size: 2, fees: 2 } })
  // @ts-expect-error The option is `fee`.
  await train(make, { envKwargs: { fees: 2 } })
  // @ts-expect-error The option is `fee`.
  await train({ make }, { envKwargs: { fees: 2 } })
  // @ts-expect-error The option is `fee`.
  await simulate({ env: Shop, envKwargs: { fees: 2 } })
  // @ts-expect-error The fault is `crash`.
  await simulate({ scenario: [{ at: '1s', do: 'kill', peers: 1 }] })
  await simulate({
    env: Shop,
    scenario: [
      { at: 0, do: 'heal' },
      // @ts-expect-error The fault is `crash`.
      { at: '1s', do: 'kill', peers: 1 },
    ],
  })
}

export async function kwargs(any: EnvironmentLike, either: string | typeof Shop, options: TrainOptions, open: Record<string, unknown>) {
  const shared = { fee: 2, ofAnother: 3 }
  const action: number = (await train(Shop, { envKwargs: { fee: '1..2', maxEpisodeSteps: 5 } })).act(0)
  await train(Shop, options)
  await train(Shop, { envKwargs: open })
  await train(Shop, { envKwargs: shared })
  await train<Shop>(Shop, { envKwargs: { fee: 2 } })
  await train(either, { envKwargs: { fee: 2 } })
  await train(({ fee }) => new Shop({ fee }), { envKwargs: { fee: 2 } })
  await train((given) => new Shop(given), { envKwargs: { fee: 2 } })
  await simulate({ env: (given) => new Shop(given), envKwargs: { fee: 2 } })
  await train((given: Record<string, number>) => new Shop(given), { envKwargs: { other: 2 } })
  await train((given: object) => new Shop(given), { envKwargs: { other: 2 } })
  await train((given: { fee: number } | { size: number }) => new Shop(given), { envKwargs: { size: 2 } })
  await train(Plain, { envKwargs: { other: 2 } })
  await train(any, { envKwargs: { other: 2 } })
  await train('./shop.ts', { envKwargs: { other: 2 } })
  await simulate({ env: './shop.ts', envKwargs: { other: 2 } })
  return action
}

export async function scenarios(choices: SimulationChoices, typed: ScenarioFault[], open: Record<string, unknown>[], objects: object[]) {
  const widened = [{ at: '1s', do: 'crash', peers: 1 }]
  await simulate(choices)
  await simulate({ ...choices, nodes: 2 })
  await simulate({ scenario: typed })
  await simulate({ scenario: open })
  await simulate({ scenario: objects })
  await simulate({ scenario: widened })
  await simulate({ scenario: [] })
  await simulate({ scenario: [...widened, { at: `${widened.length}s`, do: 'heal' }] })
  await simulate({ scenario: [1, 2].map((peers) => ({ at: `${peers}s`, do: 'crash', peers })) })
  await simulate<Shop>({ env: Shop, scenario: [{ at: '1s', do: 'crash', peers: 1 }] })
  const { policy } = await simulate({
    env: Shop,
    scenario: [
      { at: '1s', do: 'crash', peers: 1, for: '1s' },
      { at: '2s', do: 'heal' },
    ],
  })
  return policy.act(0) satisfies number
}

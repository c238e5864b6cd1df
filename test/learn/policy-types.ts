/** The types of a policy follow from its environment. This file is never run: `npm run check` compiles it. */
import { type ActionOf, type DeclaredSpace, type Environment, forAgent, type OwnEnvironment, type Peer } from 'grapevine-rl'
import { loadPolicy, type ObservationOf, type Policy, type PolicyOf } from 'grapevine-rl/policy'

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
const same = <A, B>(_: Same<A, B>): void => undefined

const two = { kind: 'discrete', n: 2 } as const
const board = { kind: 'box', shape: [2, 2], low: 0, high: 1 } as const

class Shop {
  readonly kind = 'shop'
  observationSpace = {
    kind: 'dict',
    spaces: { side: two, board, jobs: { kind: 'sequence', space: { kind: 'tuple', spaces: [two, two] } } },
  } as const
  actionSpace = { kind: 'dict', spaces: { pick: { kind: 'tuple', spaces: [two, board] }, bits: { kind: 'multiBinary', n: 2 } } } as const
}

class Widened {
  observationSpace = { kind: 'box', shape: [2], low: 0, high: 1 }
  actionSpace = { kind: 'dict', spaces: { turn: { kind: 'discrete', n: 2 } } }
  async reset() {
    return { observation: [0, 1] }
  }
  async step(action: { turn: number }) {
    return { observation: [0, 1], reward: action.turn, terminated: true, truncated: false }
  }
}

interface Team {
  agents: number
  observationSpace: DeclaredSpace
  actionSpace: DeclaredSpace[]
  reset(): [({ x: number } | null)[], object]
  step(actions: number[]): unknown
}

same<ActionOf<Shop>, { pick: [number, Float32Array]; bits: number[] }>(true)
same<[ActionOf<typeof two>, ActionOf<typeof board>, ActionOf<DeclaredSpace>], [number, Float32Array, unknown]>(true)
same<PolicyOf<typeof Shop>, PolicyOf<Shop>>(true)
same<PolicyOf<() => Promise<Widened>>, Policy<number[], { turn: number }>>(true)
same<PolicyOf<Team>, Policy<{ x: number }, number>>(true)
same<PolicyOf<OwnEnvironment>, Policy<unknown, unknown>>(true)
same<ActionOf<Environment>, number | Float32Array>(true)
same<Awaited<ReturnType<typeof loadPolicy>>, Policy>(true)

export async function ownForms(peer: Peer): Promise<void> {
  const shop = await loadPolicy<Shop>('shop.safetensors', { forms: 'own' })
  const seen: ObservationOf<Shop> = { side: 1, board: [[0, 1], Float32Array.of(1, 0)], jobs: [[0, 1]] }
  shop.act(seen, { actionMask: { pick: [[true, false], null] } }).pick[0] satisfies number
  shop.value({ ...seen, board: new Float32Array(4) }) satisfies number
  shop.value([seen]) satisfies number[]
  forAgent(shop, 0).act(seen).bits satisfies number[]
  // @ts-expect-error A part is missing.
  shop.act({ side: 1, jobs: [] })
  // @ts-expect-error A discrete value is a number.
  shop.act({ ...seen, side: [0, 1] })
  // @ts-expect-error A row has two values.
  shop.act({ ...seen, jobs: [[0]] })
  // @ts-expect-error The action has no such part.
  shop.act(seen).turn
  const widened = await peer.policy<Widened>()
  await new Widened().step(widened.act([0, 1]))
  // @ts-expect-error `reset` returns an array.
  widened.act(1)
  const counter = await loadPolicy<{ observationSpace: typeof two; actionSpace: typeof two }>('counter.safetensors')
  counter.value([0, 1, 1]) satisfies number[]
}

/** What programs for version 0.4 may contain. */
export async function released(environment: Environment): Promise<void> {
  const [policy] = (await Promise.all(['policy.safetensors'].map(loadPolicy))) as [Policy]
  const load: (path: string) => Promise<Policy> = loadPolicy
  environment.step((await load('')).act(environment.reset().observation, { actionMask: [[1, 0], null] }))
  policy.act([0, 1]) as number satisfies number
  policy.value([0, 1]) satisfies number
  policy.value([[0, 1], Float32Array.of(1, 0)], { actionMask: [[1, 0], undefined] }) satisfies number[]
  const own: Policy = { ...policy, act: (observation) => observation[0] }
  forAgent(own, 'prey') satisfies Policy
}

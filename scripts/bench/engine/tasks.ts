/** The work that engines are compared on: networks as reinforcement learning uses them, forward passes and whole A2C updates. */
import type { Activation, LayerSpec, NetworkSpec } from '../../../src/ports/model.ts'

export interface Task {
  readonly network: NetworkName
  readonly kind: 'inference' | 'update'
  readonly batch: number
}

export type NetworkName = 'mlp64' | 'mlp256' | 'minatar' | 'nature' | 'table30' | 'table300'

const dense = (units: number, activation: Activation): LayerSpec => ({ kind: 'dense', units, activation })
const conv = (filters: number, kernel: number, stride: number): LayerSpec => ({ kind: 'conv', filters, kernel, stride, activation: 'relu' })

function actorCritic(input: readonly number[], torso: readonly LayerSpec[], actions: number): NetworkSpec {
  const heads = [
    { name: 'logits', layers: [], size: actions, gain: 0.01 },
    { name: 'value', layers: [], size: 1, gain: 1 },
  ]
  return { input, torso, heads, vectors: [] }
}

/** PPO's default network for a choice among `rows` rows of 4 values. */
function table(rows: number): NetworkSpec {
  const layers: readonly LayerSpec[] = [dense(64, 'silu'), { kind: 'layerNorm' }, dense(64, 'silu'), { kind: 'layerNorm' }]
  const heads = [
    { name: 'logits', layers, size: rows, gain: 0.01, rows: [{ table: 'rows', start: 0, count: rows, stride: 1, size: 1 }] },
    { name: 'value', layers, size: 1, gain: 1 },
  ]
  return { input: [4 * rows], parts: [{ name: 'rows', shape: [rows, 4], layers: [], table: { units: 32 } }], torso: [], heads, vectors: [] }
}

export const networks: Readonly<Record<NetworkName, NetworkSpec>> = {
  mlp64: actorCritic([4], [dense(64, 'tanh'), dense(64, 'tanh')], 2),
  mlp256: actorCritic([17], [dense(256, 'tanh'), dense(256, 'tanh')], 6),
  minatar: actorCritic([10, 10, 4], [conv(16, 3, 1), dense(128, 'relu')], 6),
  nature: actorCritic([84, 84, 4], [conv(32, 8, 4), conv(64, 4, 2), conv(64, 3, 1), dense(512, 'relu')], 6),
  table30: table(30),
  table300: table(300),
}

const batches: Readonly<Record<NetworkName, Readonly<Record<Task['kind'], readonly number[]>>>> = {
  mlp64: { inference: [1, 16, 64, 256], update: [80, 320, 2048] },
  mlp256: { inference: [1, 16, 64, 256], update: [256, 2048] },
  minatar: { inference: [1, 16, 64, 256], update: [32, 80, 320, 2048] },
  nature: { inference: [1, 32], update: [32] },
  table30: { inference: [8], update: [256] },
  table300: { inference: [8], update: [256] },
}

export const tasks: readonly Task[] = (Object.keys(networks) as NetworkName[]).flatMap((network) =>
  (['inference', 'update'] as const).flatMap((kind) => batches[network][kind].map((batch) => ({ network, kind, batch }))),
)

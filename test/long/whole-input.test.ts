/** Every cell of an image or a grid can change the output of its default network. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { pictureLayers } from '../../src/learn/networks/pictures.ts'
import type { Task } from '../../src/learn/task.ts'
import { planTask } from '../../src/learn/task-plan.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { seededRandom } from '../../src/util/random.ts'
import { product } from '../../src/util/shapes.ts'
import { networkSchema } from '../../src/wire/manifest.ts'
import { someValues } from '../support/networks.ts'
import { findingsOf } from '../support/rehearsal.ts'
import { planOverPreset } from '../support/task-plan.ts'

const random = seededRandom(83)
let registered = 0

/** Its cells are 0 or 1 where `high` is 1, and bytes where it is 255. */
function taskWith(algorithm: string, shape: number[], high: number, inDict: boolean): Task {
  const environment = `Whole${registered++}-v0`
  const box = { kind: 'box', shape, low: 0, high }
  const boards = [0, 1].map(() => Float32Array.from({ length: product(shape) }, () => random.below(high + 1)))
  const look = (board = boards[random.below(2)]) => ({ observation: inDict ? { aim: 1, board } : board, info: {} })
  const own = {
    observationSpace: inDict ? { kind: 'dict', spaces: { aim: { kind: 'discrete', n: 2 }, board: box } } : box,
    actionSpace: algorithm === 'sac' ? { kind: 'box', shape: [1], low: -1, high: 1 } : { kind: 'discrete', n: 2 },
    reset: () => look(),
    step: () => ({ ...look(), reward: 0, terminated: false, truncated: false }),
  }
  registerEnv(environment, () => own as unknown as Environment)
  const survey = findingsOf(environment)
  return { algorithm, environment, environmentOptions: {}, hyperparameters: {}, survey }
}

/** A convolution treats rows and columns independently, so a cell is read if its row and its column are. Null: the network has no convolution. */
async function unreadLines(spec: NetworkSpec): Promise<string[] | null> {
  const { parts, torso, inputSize, heads } = layout(spec)
  const { offset, layers } = parts.find((part) => part.layers.length > 0) ?? { offset: 0, layers: torso }
  if (layers[0]?.kind !== 'conv') return null
  const [height, width, channels] = layers[0].input
  const network = (await createEngine('wasm', { deterministic: true })).build(spec, 1)
  const parameters = network.allocate()
  network.write(parameters, someValues(network.parameterCount, -0.1, 0.1, 1))
  const plain = someValues(inputSize, 0, 1, 2)
  const outputWith = (cells: readonly number[]) => {
    const observation = plain.slice()
    for (const cell of cells) observation.fill(9, offset + cell * channels, offset + (cell + 1) * channels)
    network.forward(parameters, observation, 1)
    return String(network.output(heads[0]!.name))
  }
  const upTo = (length: number) => Array.from({ length }, (_, i) => i)
  const unchanged = outputWith([])
  const rows = upTo(height).filter((y) => outputWith(upTo(width).map((x) => y * width + x)) === unchanged)
  const columns = upTo(width).filter((x) => outputWith(upTo(height).map((y) => y * width + x)) === unchanged)
  network.dispose()
  return [...rows.map((y) => `row ${y}`), ...columns.map((x) => `column ${x}`)]
}

test('no convolution of an image leaves a row or a column over, for any size', () => {
  for (let height = 8; height <= 250; height++) {
    for (let width = 8; width <= 250; width++) {
      let sides = [height, width]
      for (const layer of pictureLayers([height, width, 3])) {
        if (layer.kind !== 'conv') continue
        const kernels = [layer.kernel, layer.kernelWidth ?? layer.kernel]
        sides = sides.map((side, axis) => (side - kernels[axis]!) / layer.stride + 1)
        if (!sides.every((side) => Number.isInteger(side) && side >= 1) || Math.min(...kernels) < layer.stride)
          assert.fail(`${height} x ${width} is cropped by ${JSON.stringify(layer)}`)
      }
    }
  }
})

test('every row and column changes the output, for generated sizes, layouts and algorithms', async () => {
  let convolved = 0
  for (let i = 0; i < 18; i++) {
    const height = 12 + random.below(48)
    const width = i % 4 === 0 ? height : Math.max(8, height - 9 + random.below(19))
    const channels = 1 + random.below(3)
    const shape = [
      [height, width],
      [height, width, channels],
      [channels, height, width],
    ][random.below(3)]!
    const [algorithm, high] = i % 2 === 0 ? ['ppo', i % 3 === 0 ? 255 : 1] : [['a2c', 'apex', 'sac'][i % 3]!, 255]
    const { network } = planOverPreset(taskWith(algorithm, shape, high, random.below(2) === 1))
    const unread = await unreadLines(networkSchema.parse(network))
    assert.deepEqual(unread ?? [], [], `${algorithm} on ${shape} up to ${high}`)
    if (unread !== null) convolved++
  }
  assert.equal(convolved, 18)
})

test('a run keeps the cropping network that it was created with', async () => {
  const task = taskWith('ppo', [40, 40], 1, false)
  const { network, wrappers, hyperparameters } = planOverPreset(task)
  const torso = network.torso.map((layer, i) => (layer.kind === 'conv' ? { ...layer, kernel: [8, 4][i]! } : layer))
  const source = { network: { ...network, torso }, wrappers }
  assert.deepEqual(planTask({ ...task, hyperparameters, source }).network, source.network)
  assert.deepEqual((await unreadLines(source.network))?.slice(0, 4), ['row 36', 'row 37', 'row 38', 'row 39'])
})

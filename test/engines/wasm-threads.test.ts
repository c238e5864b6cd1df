/** A batch that threads share gives what one thread gives, to the bit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstRowOf, partsOf } from '../../src/engines/wasm/kernels/parts.ts'
import { Payoff } from '../../src/engines/wasm/kernels/payoff.ts'
import type { WasmNetwork } from '../../src/engines/wasm/network.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { networks, someParameters, someValues } from '../support/networks.ts'

const conv: NetworkSpec = {
  input: [6, 6, 3],
  torso: [
    { kind: 'conv', filters: 8, kernel: 3, stride: 1, activation: 'relu' },
    { kind: 'conv', filters: 9, kernel: 2, stride: 1, activation: 'silu' },
    { kind: 'layerNorm' },
    { kind: 'dense', units: 20, activation: 'tanh' },
  ],
  heads: [
    { name: 'logits', layers: [], size: 3, gain: 1 },
    { name: 'value', layers: [{ kind: 'dense', units: 7, activation: 'relu' }], size: 1, gain: 1 },
  ],
  vectors: [{ name: 'logStd', size: 3, initial: 0 }],
}

const specs: Readonly<Record<string, NetworkSpec>> = { 'MLP 4-64-64': networks['MLP 4-64-64']!, 'convolutions, norm, separate heads': conv }

const engines = new Map([1, 2, 5].map((threads) => [threads, createWasmEngine({ deterministic: true, threads })]))

for (const [title, spec] of Object.entries(specs)) {
  test(`${title}: the same bits in any number of threads, and the gradient of all rows`, () => {
    const [one, ...more] = [1, 2, 5].map((threads) => engines.get(threads)!.build(spec, 4_500))
    for (const batch of [1023, 1024, 1537, 4500]) {
      const alone = pass(one!, 0, batch)
      for (const network of more) assert.deepEqual(pass(network, 0, batch), alone)
    }
    // Neither of these two is cut into parts. A free vector's gradient is given, not summed over rows.
    const [whole, first, rest] = [pass(one!, 0, 1537), pass(one!, 0, 800), pass(one!, 800, 1537)].map(({ gradient }) =>
      gradient.subarray(0, gradient.length - (spec.vectors?.[0]?.size ?? 0)),
    )
    const error = Math.hypot(...whole!.map((value, i) => value - first![i]! - rest![i]!))
    assert.ok(error < 2e-6 * Math.hypot(...whole!), `${error}`)
  })
}

test('parts cover a batch in whole chunks', () => {
  assert.deepEqual([1023, 1024, 2048, 100_000].map(partsOf), [1, 4, 8, 16])
  assert.deepEqual(
    [0, 1, 2, 3, 4, 5].map((part) => firstRowOf(part, 1_300, 128)),
    [0, 256, 512, 768, 1_024, 1_300],
  )
})

test('helpers rest while they do not pay, and come back when they do', () => {
  const payoff = new Payoff()
  const shareOfTime = (sharedMs: number) => {
    const spent = { shared: 0, alone: 0 }
    while (spent.shared + spent.alone < 100_000) {
      const ms = payoff.shares ? sharedMs : 10
      spent[payoff.shares ? 'shared' : 'alone'] += ms
      payoff.note(1_024, ms)
    }
    return spent.shared / 100_000
  }
  assert.ok(shareOfTime(5) > 0.95)
  assert.ok(shareOfTime(9) < 0.07)
  assert.ok(shareOfTime(2) > 0.93)
})

test('a helper falls asleep between batches, and the batch that wakes it gives the same bits', async (context) => {
  const notify = context.mock.method(Atomics, 'notify')
  const build = (threads: number) => engines.get(threads)!.build(specs['MLP 4-64-64']!, 2048)
  const alone = pass(build(1), 0, 2048)
  // notify returns how many threads slept. Each new network begins by sharing its batches.
  const woke = () => notify.mock.calls.some(({ result }) => result === 1)
  for (let tries = 0; tries < 200 && !woke(); tries++) {
    await new Promise((resolve) => setTimeout(resolve, 10))
    const network = build(2)
    assert.deepEqual(pass(network, 0, 2048), alone)
    network.dispose()
  }
  assert.ok(woke(), 'the helper never slept')
})

/** Of the rows `from` to before `to` of one long batch. */
function pass(network: WasmNetwork, from: number, to: number) {
  const parameters = network.allocate()
  network.write(parameters, someParameters(network.spec, 5))
  const size = network.spec.input.reduce((product, length) => product * length, 1)
  const observations = someValues(to * size, -1, 1, 7).subarray(from * size)
  network.forward(parameters, observations, to - from)
  const outputs = new Map(network.outputs.map(({ name }) => [name, network.output(name).slice()]))
  for (const { name, kind } of network.outputs) {
    const { length } = network.output(name)
    const skipped = kind === 'vector' ? 0 : (from * length) / (to - from)
    network.outputGradient(name).set(someValues(skipped + length, -1, 1, name.length).subarray(skipped))
  }
  const gradient = network.allocate()
  network.backward(parameters, observations, to - from, gradient)
  const canonical = new Float32Array(network.parameterCount)
  network.read(gradient, canonical)
  return { outputs, gradient: canonical }
}

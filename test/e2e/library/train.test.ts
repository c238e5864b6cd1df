/** `train` within this process. program.test.ts has what needs a process of its own. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createPeer, type GrapevineError, loadPolicy as loadFolder, registerEnv, type Statistics, train } from '../../../src/index.ts'
import { loadPolicy } from '../../../src/policy.ts'
import { withoutGymnasium } from '../../envs/bridge/support.ts'
import { Coin, calls, make } from '../../support/coins.ts'
import { scratchFolder } from '../../support/scratch.ts'

const WAITING = join(import.meta.dirname, '../../support/coins.ts')
const quiet = () => ({ dataDir: join(scratchFolder(), 'run'), seed: 1, verbose: false, noHttp: true })
const answers = (policy: { act(seen: { side: number }, how: { deterministic: true }): unknown }) =>
  [0, 1].map((side) => policy.act({ side }, { deterministic: true }))

function printed(context: TestContext): () => string {
  const write = context.mock.method(process.stderr, 'write', () => true)
  return () => write.mock.calls.map(({ arguments: [text] }) => text).join('')
}

test('a class is trained, evaluated, saved and continued', async (context) => {
  const stderr = printed(context)
  const options = { ...quiet(), envKwargs: { prize: 3 }, learningRate: 0.003, horizonSteps: 6_000, expect: 4 }
  const policy = await train(Coin, { ...options, steps: 3_000, verbose: true })
  assert.deepEqual(answers(policy), [5, 6])
  assert.deepEqual([policy.summary.mean, policy.summary.reason, policy.dataDir], [3, 'steps', options.dataDir])
  assert.match(
    stderr(),
    /^Loading and checking the environment\.\n(?:Checking [^\n]*\n)*Grapevine: training Coin with ppo\n.*given as a file, it would use all cores\n.*100% \|█{20}\| 3,000 steps/s,
  )
  assert.deepEqual(policy.summary.peerSteps, [policy.summary.steps])
  assert.ok(stderr().endsWith(`${policy.summary.text}\n`))
  assert.deepEqual((await policy.evaluate({ episodes: 3, envKwargs: { prize: 7 } })).returns, [7, 7, 7])
  const file = join(scratchFolder(), 'new/policy.safetensors')
  await policy.save(file)
  assert.deepEqual(answers(await loadPolicy(file)), [5, 6])
  assert.deepEqual(answers(await loadFolder(policy.dataDir)), [5, 6])
  await policy.save(`${file}.onnx`, { inputs: 'named' })
  assert.match(readFileSync(`${file}.onnx`, 'latin1'), /"actions":\[\{"name":"[^}]*"key":\[/)
  await assert.rejects(policy.save(file, { inputs: 'named' }), { message: /^Only an ONNX model has named inputs/ })
  await assert.rejects(policy.save('policy.zip'), { message: /write "policy\.safetensors"/ })
  await assert.rejects(policy.evaluate({ episods: 1 } as never), { message: /did you mean episodes\?/ })

  assert.doesNotMatch(stderr(), /leave out|never names/)
  await assert.rejects(train(Coin, { ...options, steps: 500, evalEnvKwargs: { prizes: 3 } as never }), { code: 'unread_option' })
  const idle = { checkpointReplay: true }
  const more = await train(Coin, { ...options, ...idle, steps: 500, verbose: true })
  assert.match(stderr(), /leave out checkpointReplay.*so expect is not applied again/s)
  assert.equal(more.facts.run, policy.facts.run)
  assert.ok(more.facts.steps >= policy.facts.steps + 500 && more.facts.steps < policy.facts.steps + 1_000, `${more.facts.steps} steps`)
  const message = /learningRate is 0\.003 there and 0\.1 here\. Give another dataDir; with `.*learningRate: 0\.1,.* initFrom: "/
  await assert.rejects(train(Coin, { ...options, steps: 500, learningRate: 0.1 }), { code: 'usage', message })
})

test('a new run in the folder of a class leaves the earlier policy, and prints the call that loads it', async (context) => {
  const stderr = printed(context)
  const options = { ...quiet(), steps: 500 }
  const first = await train(Coin, options)
  const second = await train(Coin, { ...options, initFrom: options.dataDir, verbose: true })
  assert.notEqual(second.facts.run, first.facts.run)
  const [, folder = '', run = ''] = /to load its policy: await loadPolicy\((".*"), \{ run: "(\w+)" \}\)\n/.exec(stderr()) ?? []
  const loaded = await loadFolder(JSON.parse(folder), { run })
  assert.deepEqual([loaded.facts.run, loaded.facts.steps], [first.facts.run, first.facts.steps])
})

test('a callback changes the training instances and ends training, while evalEnv judges the policy', async () => {
  const seen: number[] = []
  let evaluated: number | null = null
  const callback = async (now: Statistics) => {
    seen.push(now.returnMean ?? 0)
    assert.throws(() => now.setAttr('price', 1), { message: /no property "price" that can be set; did you mean prize\?/ })
    assert.doesNotMatch(JSON.stringify(now), /grapevine:/)
    evaluated = now.evalMean
    if (seen.length > 1) return now.returnMean! < 100 || evaluated === null
    now.setAttr('prize', 100)
    return now.envMethod('raise', 20)
  }
  // An option that no setting can hold reaches a function directly.
  const evalEnv = ({ prizes }: { prizes: number[] }) => new Coin({ prize: prizes[0]! })
  const policy = await train(Coin, { ...quiet(), callback, evalEnv, evalEnvKwargs: { prizes: [9] }, evalEvery: 500, keep: 'best' })
  assert.ok(seen[0]! <= 1 && seen.at(-1)! >= 100 && seen.at(-1)! <= 120, String(seen))
  assert.deepEqual([policy.summary.reason, Math.max(...(await policy.evaluate({ episodes: 20 })).returns)], ['stopped', 1])
  assert.ok(evaluated! > 1 && evaluated! <= 9, String(evaluated))
})

test('a signal ends training with the policy so far, and an error of the callback rejects', async () => {
  const stopping = new AbortController()
  const policy = await train('CartPole-v1', { ...quiet(), signal: stopping.signal, callback: () => stopping.abort() })
  assert.deepEqual([policy.summary.reason, policy.facts.steps > 0], ['stopped', true])
  // The first rollout would take 50 s.
  const stuck = new AbortController()
  const Slow = class extends Coin {
    override step(action: number) {
      if (!existsSync(join(first.dataDir, 'checkpoints'))) return super.step(action)
      stuck.abort()
      return sleep(50, super.step(action)) as never
    }
  }
  const first = quiet()
  const untrained = await train(Slow, { ...first, signal: stuck.signal, nSteps: 1_000, nEnvs: 2, evalEvery: 0 })
  assert.deepEqual([untrained.facts.version, untrained.summary.reason, untrained.summary.learned], [0, 'stopped', null])
  const early = AbortSignal.abort(new Error('too late'))
  await assert.rejects(train(Coin, { ...quiet(), signal: early }), early.reason)
  const error = new RangeError('mine')
  await assert.rejects(train('CartPole-v1', { ...quiet(), callback: () => Promise.reject(error) }), (thrown) => thrown === error)
})

test('a rare exception is printed with its stack, and one that keeps coming is the cause of the rejection', async (context) => {
  const stderr = printed(context)
  const error = new RangeError('the shelf is empty')
  const failing = (when: (steps: number) => boolean) => {
    let steps = 0
    return class Shop extends Coin {
      override step(action: number) {
        if (when(++steps)) throw error
        return super.step(action)
      }
    }
  }
  const rare = (steps: number) => steps > 1_000 && steps % 500 === 0
  const options = { steps: 2_000, evalEvery: 0 }
  await train(failing(rare), { ...quiet(), ...options })
  assert.match(
    stderr(),
    /^Grapevine: Environment \d+ of Shop-env-v0 threw "the shelf is empty"; it was recreated and its episode was cut\..*\nRangeError: the shelf is empty\n +at /,
  )
  const isCaused = (message: RegExp) => (thrown: GrapevineError) => message.test(thrown.message) && thrown.cause === error
  await assert.rejects(train(failing(rare), { ...quiet(), until: 'plateau', restartEnvs: false }), isCaused(/with restartEnvs: true/))
  await assert.rejects(
    train(
      failing((steps) => steps > 1_000),
      { ...quiet(), ...options },
    ),
    isCaused(/is given up/),
  )
  await assert.rejects(
    train(
      failing(() => true),
      { ...quiet(), ...options },
    ),
    isCaused(/^Shop cannot serve as an environment: it throws/),
  )

  const file = join(scratchFolder(), 'shop.mjs')
  writeFileSync(file, `export default class { step() {}\n constructor() { throw new RangeError('no shelf') } }`)
  await assert.rejects(train(file, { ...quiet(), steps: 100 }), ({ cause }: GrapevineError) => {
    assert.match(`${(cause as Error).name} ${(cause as Error).message} ${(cause as Error).stack}`, /^RangeError no shelf .*shop\.mjs:2/s)
    return true
  })
})

test('a rejection escapes the control characters of an exception, and leaves its cause alone', async () => {
  const error = new Error('down \u001b[2J\u009b')
  for (const restartEnvs of [{}, { restartEnvs: false }]) {
    let isDown = false
    class Shop extends Coin {
      override step(action: number) {
        if (isDown) throw error
        return super.step(action)
      }
    }
    const callback = ({ updates }: Statistics) => {
      isDown ||= updates > 0
    }
    await assert.rejects(train(Shop, { ...quiet(), ...restartEnvs, callback, evalEvery: 0 }), (thrown: GrapevineError) => {
      for (const text of [thrown.message, thrown.stack!]) assert.match(text, /"down \\u001b\[2J\\u009b"/)
      return thrown.cause === error && error.message === 'down \u001b[2J\u009b'
    })
  }
})

test('a run that is stopped during an outage gives the policy so far', async (context) => {
  const stop = new AbortController()
  context.mock.method(process.stderr, 'write', (text: string) => {
    if (text.includes('now keeps failing')) stop.abort()
    return true
  })
  let isDown = false
  class Licensed extends Coin {
    constructor() {
      if (isDown) throw new Error('the licence server does not answer')
      super()
    }

    override step(action: number) {
      if (isDown) throw new Error('the licence server does not answer')
      return super.step(action)
    }
  }
  const callback = ({ updates }: Statistics) => {
    isDown ||= updates > 0
  }
  const policy = await train(Licensed, { ...quiet(), restartEnvs: true, signal: stop.signal, callback })
  assert.deepEqual([stop.signal.aborted, policy.summary.reason, policy.facts.version > 0], [true, 'stopped', true])
})

test('the instances of an asynchronous function wait side by side in every call, and all are closed', async () => {
  const policy = await train(make, { ...quiet(), steps: 3_000, nEnvs: 24, learningRate: 0.01, evalEvery: 0 })
  assert.deepEqual(answers(policy), [5, 6])
  // The first instance is created alone.
  assert.deepEqual(Object.fromEntries(calls.most), { make: 23, reset: 24, step: 24, close: 24 })
  assert.equal(calls.open, 0)
})

test('an asynchronous file gets more instances, and its policy has the types that it is given', async () => {
  const policy = await train<Coin>(WAITING, { ...quiet(), steps: 4_000, learningRate: 0.01, envKwargs: { prize: 2 } })
  const action: number = policy.act({ side: 1 }, { deterministic: true })
  assert.deepEqual([action, policy.facts.instances! > 8], [6, true])
  assert.equal((await policy.evaluate({ episodes: 4 })).mean, 2)
  // @ts-expect-error The observation is an object.
  assert.throws(() => policy.act('heads'))
})

test('a Python file takes its options as they are, and its policy acts on its own observations', { skip: withoutGymnasium() }, async () => {
  const file = join(scratchFolder(), 'coin.py')
  writeFileSync(
    file,
    `import gymnasium as gym
class Coin(gym.Env):
    observation_space = gym.spaces.Dict({"side": gym.spaces.Discrete(2)})
    action_space = gym.spaces.Discrete(2, start=5)
    def __init__(self, prizes, label):
        assert label == "007"
        self.prize = prizes[0]
    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.side = int(self.np_random.integers(2))
        return {"side": self.side}, {}
    def step(self, action):
        return {"side": 0}, self.prize * float(action == 5 + self.side), True, False, {}
`,
  )
  const policy = await train(file, { ...quiet(), steps: 3_000, learningRate: 0.01, processes: 1, envKwargs: { prizes: [4], label: '007' } })
  assert.deepEqual([...answers(policy), (await policy.evaluate({ episodes: 2 })).mean], [5, 6, 4])
})

test('a wrong call says what to write, and leaves no folder', async () => {
  const { dataDir } = quiet()
  const wrong: readonly (readonly [unknown, object, RegExp])[] = [
    [Coin, { steps: 9, learningRat: 1 }, /^train\(\) has no option "learningRat"; did you mean learningRate\?/],
    [Coin, { total_steps: 9 }, /^train\(\) has no option "total_steps"; did you mean totalSteps\?$/],
    ['CartPole-v1', {}, /^train\(\) needs an end; give steps: 100_000/],
    ['CartPole-v1', { steps: 9, gamma: 2 }, /gamma/],
    [Coin, { steps: 9, hosts: ['a'] }, /^hosts needs a file, because Coin exists only in this program/],
    [new Coin(), { steps: 9 }, /a function such as \(\) => new Coin\(\)/],
    [() => ({ reset() {} }), { steps: 9 }, /has no method step\(\)/],
    [
      () => Object.assign(new Coin(), { step: async () => ({ observation: { side: 0 }, reward: 0, terminated: Promise.resolve(false) }) }),
      { steps: 9 },
      /a promise as its terminated/,
    ],
    ['./nowhere.ts', { steps: 9 }, /^There is no file/],
    [WAITING, { steps: 9, envKwargs: { prize: '5' } }, /^envKwargs\.prize cannot reach coins\.ts/],
  ]
  for (const [env, options, message] of wrong) await assert.rejects(train(env as never, { ...options, dataDir }), { message })
  assert.ok(!existsSync(dataDir) || readdirSync(dataDir).length === 0)
})

test('createPeer takes a class, a file and a registered asynchronous environment', async (context) => {
  const { seed, noHttp } = quiet()
  const common = () => ({ seed, noHttp, dataDir: quiet().dataDir, set: { maxStepsPerSecond: 2_000 } })
  const creator = createPeer({ env: Coin, ...common() })
  context.after(() => creator.stop())
  assert.throws(() => creator.status(), { code: 'not_running' })
  await creator.start()
  const joined = await train(Coin, { ...quiet(), join: creator.invitation!, steps: 3_000 })
  assert.deepEqual([joined.facts.run, ...answers(joined)], [creator.status().run, 5, 6])
  await creator.stop()
  assert.deepEqual([await creator.finished, ...answers(await creator.policy())], [{ reason: 'stopped' }, 5, 6])

  registerEnv('Waiting-v0', make, { prize: 2 })
  for (const env of [WAITING, 'Waiting-v0']) {
    const peer = createPeer({ env, ...common(), until: 'steps=100', evalEvery: 0 })
    await peer.start()
    assert.deepEqual(await peer.finished, { reason: 'reached 100 steps' })
    const { returns } = await peer.evaluate({ episodes: 20 })
    assert.deepEqual(new Set(returns), new Set([0, env === WAITING ? 1 : 2]))
  }
  assert.equal(calls.open, 0)
})

test('a peer prints warnings unless the program listens for them', async (context) => {
  const stderr = printed(context)
  for (const listens of [true, false]) {
    // Steps count only once training has begun.
    let steps = Number.NaN
    registerEnv('Shop-v0', () => {
      const coin = new Coin()
      const step = (action: number) => (++steps === 500 ? assert.fail('the shelf is empty') : coin.step(action))
      return { observationSpace: coin.observationSpace, actionSpace: coin.actionSpace, reset: (how) => coin.reset(how), step }
    })
    const peer = createPeer({ env: 'Shop-v0', dataDir: quiet().dataDir, until: 'steps=1500', evalEvery: 0 })
    const heard: string[] = []
    if (listens) peer.on('warning', ({ message }) => heard.push(message))
    await peer.start()
    steps = 0
    await peer.finished
    assert.deepEqual([/the shelf is empty/.test(String(heard)), /the shelf is empty/.test(stderr())], [listens, !listens])
  }
})

/** A scenario happens, or the result says that it did not. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ScenarioFault, simulate } from '../../src/index.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { type NodeEvent, runSimulation } from '../../src/sim/simulate.ts'
import { Coin } from '../support/coins.ts'

/** Ten virtual seconds of replicas that do not learn. */
const STILL = { nodes: 4, rounds: 10, period: 1, 'update-time': '1s', learning: 'off', dim: 8 }
const LEARNING = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', cooperation: 'gossip', nodes: 3, set: ['layers=4', 'epochs=1'] }

const still = (scenario: ScenarioFault[], more = {}) => runSimulation(resolveSimulation({ ...STILL, ...more, scenario }))

test('steps that never began or never ended are listed with one warning, and a fault without a duration is not among them', async () => {
  const scenario: ScenarioFault[] = [
    { at: '1s', do: 'loss', probability: 0.01 },
    { at: '2s', do: 'pause', peers: 1, for: '1s' },
    { at: '8s', do: 'partition', peers: [0, 1], for: '5s' },
    { at: '11s', do: 'crash', peers: 3, for: '2s' },
  ]
  const { faults, missedFaults, warnings } = await still(scenario)
  assert.equal(faults.length, 3)
  assert.deepEqual(missedFaults, [
    { step: 3, do: 'partition', peers: [0, 1], never: 'ended' },
    { step: 4, do: 'crash', peers: [3], never: 'began' },
  ])
  assert.equal(warnings.length, 1)
  assert.match(
    warnings[0]!.message,
    /: step 3 \(partition at 8 s for 5 s\) never ended; step 4 \(crash at 11 s for 2 s\) never began\. The run ended after 10 s of virtual time\. Give times as shares/,
  )
  await assert.rejects(still(scenario, { strict: true }), { code: 'scenario', message: /never began.*is strict/, data: { missedFaults } })
  assert.deepEqual((await still(scenario.slice(0, 2), { strict: true })).warnings, [])
})

test('a crash has not ended while its peer cannot get back into the swarm', async () => {
  const crash: ScenarioFault = { at: '2s', do: 'crash', peers: 3, for: '1s' }
  assert.deepEqual((await still([crash])).missedFaults, [])
  const { missedFaults } = await still([{ at: '1s', do: 'partition', peers: 3 }, crash])
  assert.deepEqual(missedFaults, [{ step: 2, do: 'crash', peers: [3], never: 'ended' }])
})

test('a pause of a peer that is down has not happened', async () => {
  const { faults, missedFaults, warnings } = await still([
    { at: '2s', do: 'crash', peers: 3 },
    { at: '3s', do: 'pause', peers: 3, for: '1s' },
  ])
  assert.deepEqual([faults.length, missedFaults], [1, [{ step: 2, do: 'pause', peers: [3], never: 'began', werePeersDown: true }]])
  assert.match(warnings[0]!.message, /never began, as its peers were down\. Move such a step/)
})

test('shares of a run of rounds are shares of its time, and may be mixed with times', async () => {
  const { faults, missedFaults } = await still([
    { at: '20%', do: 'freeze', peers: 1, for: '30%' },
    { at: '1s', do: 'slow', peers: 2, times: 2, for: '20%' },
    { at: '60%', do: 'pause', peers: 0, for: '1.5s' },
    { at: '70%', do: 'loss', probability: 0.1, for: '30%' },
  ])
  assert.deepEqual(missedFaults, [])
  assert.deepEqual(
    faults.map((fault) => [fault.do, Math.round(10 * fault.seconds), Math.round(10 * fault.untilSeconds!)]),
    [
      ['slow', 10, 30],
      ['freeze', 20, 50],
      ['pause', 60, 75],
      ['loss', 70, 100],
    ],
  )
})

for (const [name, more] of Object.entries({
  'at the default pace': {},
  'with paced peers': { set: [...LEARNING.set, 'maxStepsPerSecond=50'] },
}))
  test(`shares of a run of steps follow the steps, ${name}`, async () => {
    const scenario = [
      { at: '25%', do: 'crash', peers: 2, for: '25%' },
      { at: '70%', do: 'pause', peers: 0, for: '15%' },
    ]
    const shares: number[] = []
    let made = (): number => 0
    const { curves, faults } = await runSimulation(
      resolveSimulation({ ...LEARNING, ...more, scenario, strict: true }, [], { steps: 2_000 }),
      {
        onSwarm(nodes) {
          made = () => nodes.reduce((sum, node) => sum + node.made.steps, 0) / 6_000
        },
        onFault: () => shares.push(made()),
        onEvent: ({ event }) => event === 'joined' && shares.push(made()),
      },
    )
    for (const [i, share] of [0.25, 0.5, 0.7, 1].entries()) {
      const reached = shares[i] ?? curves.steps.at(-1)! / 6_000
      assert.ok(reached >= share && reached < share + 0.1, `${reached} of the steps in place of ${share}`)
    }
    assert.ok(faults.every(({ seconds, untilSeconds }) => untilSeconds! > seconds))
  })

test('a run ends, and says why, if only its own steps could end the pause of all its peers', async () => {
  const scenario = [{ at: '25%', do: 'pause', peers: '0-2', for: '25%' }]
  for (const set of [LEARNING.set, [...LEARNING.set, 'maxStepsPerSecond=50']]) {
    const { warnings } = await runSimulation(resolveSimulation({ ...LEARNING, set, scenario }, [], { steps: 500 }))
    assert.match(warnings[0]!.message, /step 1 \(pause at 25% for 25%\) never ended\. .* when every peer was down or paused/)
  }
})

test('curves, faults and events count from the start of training, however long the peers took to connect', async () => {
  const events: NodeEvent[] = []
  const scenario = [{ at: '100ms', do: 'crash', peers: 2, for: '1s' }]
  const flags = { ...LEARNING, rounds: 1, latency: '400ms', set: [...LEARNING.set, 'maxStepsPerSecond=50'], scenario }
  const { curves, faults, summary } = await runSimulation(resolveSimulation(flags), { onEvent: (event) => events.push(event) })
  assert.deepEqual([curves.virtualSeconds[0], curves.steps[0], Math.round(1_000 * faults[0]!.seconds)], [0, 0, 100])
  assert.ok(events.every(({ seconds }) => seconds >= 0 && seconds <= summary.virtualSeconds))
  assert.ok(!events.some(({ node, seconds }) => node === 2 && seconds > 0.101 && seconds < 1.1))
  assert.equal((await still([], { loss: 0.5 })).summary.virtualSeconds, 10)
})

test('an environment that throws once is a warning, even if its peer has crashed since, and an error with strict', async () => {
  const simulated = (strict: boolean) => {
    let steps = 0
    class Flaky extends Coin {
      override step(action: number) {
        if (++steps === 1_000) throw new Error('the coin rolled away')
        return super.step(action)
      }
    }
    const scenario = [0, 1].map((peers) => ({ at: `${55 + 20 * peers}%`, do: 'crash', peers, for: '5%' }))
    return simulate({ env: Flaky, nodes: 2, steps: 2_000, layers: [4], nEpochs: 1, scenario, strict })
  }
  const warned = new Promise((resolve) => process.once('warning', resolve))
  assert.deepEqual(
    (await simulated(false)).warnings.map(({ code }) => code),
    ['actor_restarted'],
  )
  assert.match(String(await warned), /the coin rolled away/)
  await assert.rejects(simulated(true), { code: 'environment_failed', message: /the coin rolled away/ })
})

test("a program's faults are named by their step, and a share needs a run of known length", () => {
  const scenario = [
    { at: '50%', do: 'heal' },
    { at: '25%', do: 'crash', peers: [1], for: '120%' },
  ]
  assert.throws(() => resolveSimulation({ scenario }), {
    message: /^scenario, step 2: "for" must be a share from 0% to 100%, not "120%"\.\nscenario, step 2: The times go back/,
  })
  assert.throws(() => resolveSimulation({ scenario: scenario.slice(0, 1), untilReturn: 400 }), /leaves open; add --rounds/)
})

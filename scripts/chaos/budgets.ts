/**
 * Three limits on time that hold only on a machine with a free core, so that no test can assert them:
 *
 * `decision`: the time of `act` of a small policy over that of its plain multiplications.
 * `frames`: the frames a second of the dashboard with 50 peers, in Chromium (`npm run test:tools` installs the driver).
 * `pythonStepMs`: the step of Gymnasium's CartPole as a start measures it. A larger value would give CartPole workers that it cannot use.
 */
import { layout } from '../../src/engines/layout/layout.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { serveDashboard } from '../../src/observe/dashboard/server.ts'
import { pythonStepCost } from '../../src/platform/node/threads/task-times.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { loadPolicy } from '../../src/policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import { someParameters } from '../../test/support/networks.ts'
import { fakeObserved } from '../../test/support/observed.ts'
import type { Case } from './case.ts'
import type { Lab } from './lab.ts'

/** The fastest of `turns` turns of `calls` calls each counts. */
const DECISION = { mostRatio: 2, turns: 20, calls: 4_000 }
/** Every peer mixes once in `tickMs`. The best of `seconds` seconds counts. */
const FRAMES = { least: 30, peers: 50, tickMs: 250, seconds: 5 }
const MOST_PYTHON_STEP_MS = 0.1

export const BUDGETS: Case = {
  number: 43,
  title: "limits on the time of a decision, of the dashboard's frames and of a step in Python",
  run: async (lab) => {
    checkLimit(lab, 'decision', await decisionRatio(), { most: DECISION.mostRatio })
    checkLimit(lab, 'frames', await framesPerSecond(), { least: FRAMES.least })
    checkLimit(lab, 'pythonStepMs', pythonStepCost('gym:CartPole-v1', {})!.stepMs, { most: MOST_PYTHON_STEP_MS })
  },
}

function checkLimit(lab: Lab, name: string, value: number, limit: { readonly most: number } | { readonly least: number }): void {
  // This case injects no fault, so each measurement counts in its place.
  lab.injected++
  lab.check(name, 'most' in limit ? value <= limit.most : value >= limit.least, { value: Number(value.toPrecision(3)), ...limit })
}

async function decisionRatio(): Promise<number> {
  const [algorithm, id] = ['a2c', 'CartPole-v1']
  const network = presetNetwork(algorithm, preset(algorithm, id).network, id, {}, [])
  const untrained = { wrappers: [], normalisers: [], run: 'ab'.repeat(32), version: 0, steps: 0, returnMean: null }
  const facts = policyFacts({ environment: { id, options: {} }, algorithm, network, ...untrained })
  const policy = await loadPolicy(sealTensors(policyTensors({ facts, parameters: someParameters(network, 11) }, layout(network).slices)))
  const observation = Float32Array.of(0.01, -0.02, 0.03, 0.04)
  const widths = [4, 64, 64, 2]
  const values = widths.map((width) => new Float64Array(width).fill(0.01))
  const kernels = widths.slice(1).map((width, i) => new Float64Array(width * widths[i]!).fill(0.01))
  const turns = Array.from({ length: DECISION.turns }, () => ({
    policyMs: timeCalls(() => policy.act(observation)),
    plainMs: timeCalls(() => plainPass(kernels, values)),
  }))
  return Math.min(...turns.map(({ policyMs }) => policyMs)) / Math.min(...turns.map(({ plainMs }) => plainMs))
}

function timeCalls(call: () => void): number {
  const beganMs = performance.now()
  for (let i = 0; i < DECISION.calls; i++) call()
  return performance.now() - beganMs
}

/** Dense layers as a textbook writes them. */
function plainPass(kernels: readonly Float64Array[], values: readonly Float64Array[]): void {
  for (const [layer, kernel] of kernels.entries()) {
    const x = values[layer]!
    const out = values[layer + 1]!
    for (let unit = 0; unit < out.length; unit++) {
      let sum = 0
      for (let i = 0; i < x.length; i++) sum += x[i]! * kernel[unit * x.length + i]!
      out[unit] = Math.tanh(sum)
    }
  }
}

async function framesPerSecond(): Promise<number> {
  // The other cases must run where the browser's driver is not installed.
  const { launchBrowser } = await import('../../test/support/browser.ts')
  const browser = await launchBrowser()
  const observed = fakeObserved(FRAMES.peers)
  const dashboard = await serveDashboard(observed, { host: '127.0.0.1', port: 0 }, 'token')
  const ticking = setInterval(() => observed.tick(), FRAMES.tickMs)
  try {
    const page = await browser.context.newPage()
    await page.goto(dashboard.url)
    await page.waitForSelector('.uplot')
    let best = 0
    for (let second = 0; second < FRAMES.seconds; second++) best = Math.max(best, await page.evaluate(framesOfOneSecond))
    return best
  } finally {
    clearInterval(ticking)
    await browser.close()
    await dashboard.close()
  }
}

/** Runs in the page. */
async function framesOfOneSecond(): Promise<number> {
  const beganMs = performance.now()
  let frames = 0
  for (; performance.now() - beganMs < 1_000; frames++) await new Promise(requestAnimationFrame)
  return (frames * 1_000) / (performance.now() - beganMs)
}

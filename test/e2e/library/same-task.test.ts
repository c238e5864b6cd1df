/** A policy of `train` acts as it was judged, and its class and file are one environment. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { loadPolicy, train } from '../../../src/index.ts'
import { scratchFolder } from '../../support/scratch.ts'

/** Pays for a change between the actions 1 and 2. The last action is hidden, so greedy actions earn at most one prize. */
const ALTERNATE = `const LENGTH = 40
export default class Alternate {
  observationSpace = { kind: 'discrete', n: 2 }
  actionSpace = { kind: 'discrete', n: 8 }
  constructor({ prize = 0 }) { this.prize = prize }
  reset() { this.steps = this.last = 0; return { observation: 0 } }
  step(action) {
    const pays = (action === 1 || action === 2) && action !== this.last
    if (pays) this.last = action
    return { observation: 0, reward: pays ? this.prize : 0, terminated: ++this.steps === LENGTH, truncated: false }
  }
}
`

test('a policy that needs sampling takes its arguments and samples in its file, which differs only once it has changed', async () => {
  const folder = scratchFolder()
  const env = join(folder, 'alternate.mjs')
  writeFileSync(env, ALTERNATE)
  const { default: Alternate } = await import(pathToFileURL(env).href)
  const options = { dataDir: join(folder, 'run'), seed: 1, cores: 1, verbose: false, noHttp: true }
  const policy = await train(Alternate, { ...options, steps: 12_000, envKwargs: { prize: 1 } })
  assert.deepEqual([policy.summary.sampled, policy.facts.needsSampling], [true, true])
  assert.equal((await loadPolicy(policy.dataDir)).facts.needsSampling, true)
  const { mean, differences } = await policy.evaluate({ episodes: 20, env })
  assert.deepEqual([mean > 12, differences], [true, undefined])
  writeFileSync(env, ALTERNATE.replace('40', '41'))
  const greedy = await policy.evaluate({ episodes: 2, env, deterministic: true })
  assert.deepEqual([greedy.mean <= 1, greedy.differences], [true, ["alternate.mjs differs from the run's copy"]])
})

for (const [first, second] of [
  ['class', 'file'],
  ['file', 'class'],
] as const) {
  test(`the run of a ${first} is continued with its ${second} and its arguments, until the file changes`, async () => {
    const folder = scratchFolder()
    const file = join(folder, 'paying.mjs')
    const text = ALTERNATE.replace('pays ? this.prize : 0', 'this.prize')
    writeFileSync(file, text)
    const forms = { file, class: (await import(pathToFileURL(file).href)).default }
    const options = { dataDir: join(folder, 'run'), steps: 256, nEnvs: 2, nSteps: 128, cores: 1, verbose: false, noHttp: true }
    await train(forms[first], { ...options, envKwargs: { prize: 2 } })
    const { summary } = await train(forms[second], options)
    assert.deepEqual([summary.steps, summary.trainingMean], [512, 80])
    writeFileSync(file, `${text}// An edit.\n`)
    await assert.rejects(train(forms[second], options), /paying\.mjs differs from the run's copy/)
  })
}

test('a class does not continue the run of a file whose helper it cannot compare', async () => {
  const folder = scratchFolder()
  const file = join(folder, 'helped.mjs')
  writeFileSync(join(folder, 'prize.mjs'), 'export const PRIZE = 1')
  writeFileSync(file, `import { PRIZE } from './prize.mjs'\n${ALTERNATE.replace('prize = 0', 'prize = PRIZE')}`)
  const options = { dataDir: join(folder, 'run'), steps: 256, cores: 1, verbose: false, noHttp: true }
  await train(file, options)
  const { default: Alternate } = await import(pathToFileURL(file).href)
  await assert.rejects(train(Alternate, options), /uses prize\.mjs, which cannot be compared for a class; give its file helped\.mjs/)
})

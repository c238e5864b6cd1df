/** The maths of soft actor-critic beside PyTorch's (vectors of scripts/vectors/sac.py). */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { actorLoss, criticLoss, softTargets, temperatureGradient } from '../../src/learn/maths/sac-losses.ts'
import { squashedGradient, squashedSample } from '../../src/learn/maths/squashed-samples.ts'
import { assertClose } from './helpers.ts'

const vectors = JSON.parse(readFileSync(new URL('../vectors/sac.json', import.meta.url), 'utf8')) as Readonly<Record<string, number[]>>
const of = (name: string) => Float32Array.from(vectors[name]!)
const one = (name: string) => vectors[name] as unknown as number

test('squashed actions, their log-probabilities and the way back through a sample', () => {
  const [mean, logStd, noise] = [of('mean'), of('logStd'), of('noise')]
  const actions = new Float32Array(mean.length)
  const logProbs = new Float32Array(vectors.logProb!.length)
  squashedSample(mean, logStd, noise, actions, logProbs)
  assertClose(actions, vectors.action!)
  assertClose(logProbs, vectors.logProb!)
  const [dMean, dLogStd] = [new Float32Array(mean.length), new Float32Array(mean.length)]
  squashedGradient(mean, logStd, noise, of('byAction'), one('byLogProb'), dMean, dLogStd)
  assertClose(dMean, vectors.dMean!)
  assertClose(dLogStd, vectors.dLogStd!)
  assert.ok(Math.abs(actions[0]!) > 1 - 1e-6 && dLogStd[3] === 0, 'actions at their bounds, and deviations beyond theirs, are among them')
})

test('soft targets, the losses of critics, actor and temperature, and their gradients', () => {
  const [q1, q2, logProbs] = [of('q1'), of('q2'), of('nextLogProb')]
  const temperature = Math.exp(one('logTemperature'))
  const targets = new Float32Array(q1.length)
  softTargets(of('rewards'), of('discounts'), of('next1'), of('next2'), logProbs, temperature, targets)
  assertClose(targets, vectors.targets!)
  const [d1, d2] = [new Float32Array(q1.length), new Float32Array(q1.length)]
  assertClose([criticLoss(q1, targets, d1) + criticLoss(q2, targets, d2)], [one('criticLoss')])
  assertClose(d1, vectors.criticGradient1!)
  assertClose(d2, vectors.criticGradient2!)
  assertClose([actorLoss(q1, q2, logProbs, temperature, d1, d2)], [one('actorLoss')])
  assertClose(d1, vectors.actorGradient1!)
  assertClose(d2, vectors.actorGradient2!)
  assertClose([temperatureGradient(logProbs, one('targetEntropy'))], [one('temperatureGradient')])
})

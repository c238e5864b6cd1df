import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SpeedAlone } from '../../src/peer/speed-alone.ts'

/** Returns a function that reports ten iterations a second, and then gives the measured speed. */
function learner() {
  const speed = new SpeedAlone()
  let [steps, updates] = [0, 0]
  return (seconds: number, stepsPerSecond: number, isAlone = true) => {
    for (let i = 0; i < 10 * seconds; i++) {
      steps += stepsPerSecond / 10
      speed.report({ steps, updates: ++updates, holding: false }, isAlone, 100 * updates)
    }
    return speed.stepsPerSecond
  }
}

test('the first second alone is not measured', () => {
  const train = learner()
  assert.equal(train(1, 10), null)
  assert.equal(train(1, 500), null)
  assert.equal(train(1, 500), 500)
})

test('a joiner that slows this peer while it starts does not lower the speed, but a lasting slowdown does', () => {
  const train = learner()
  train(10, 500)
  assert.equal(train(5, 100), 500)
  assert.equal(train(120, 100), 100)
})

test('nothing is measured beside another peer', () => {
  const train = learner()
  assert.equal(train(10, 900, false), null)
  assert.equal(train(10, 500), 500)
  assert.equal(train(10, 900, false), 500)
})

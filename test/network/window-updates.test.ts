/** What a real stream of yamux answers to the frames that it takes in. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { forever, loopbackSwarm, until } from './support.ts'

const TOPIC = '/grapevine/1/00112233445566778899/beacons'
/** A header of yamux, with the length and the tag of noise. */
const UPDATE_BYTES = 12 + 2 + 16

test('small messages flow beyond any window, and most of them get no answer', async (context) => {
  const [a, b] = [loopbackSwarm(470), loopbackSwarm(471)]
  await Promise.all([a.start(forever), b.start(forever)])
  context.after(() => Promise.all([a.stop(), b.stop()]))
  let heard = Promise.withResolvers<void>()
  // What is ignored is not named to the mesh: all that comes back is the multiplexer's.
  b.subscribe(TOPIC, 1_024, () => {
    heard.resolve()
    return 'ignore'
  })
  await a.dial(b.addresses()[0]!, forever)
  await until(() => a.subscribers(TOPIC).length === 1, 'subscribing')
  const [count, before] = [1_200, b.counters().bytesOut]
  for (let i = 0; i < count; i++) {
    heard = Promise.withResolvers()
    await a.publish(TOPIC, new Uint8Array(750))
    await heard.promise
  }
  const answers = (b.counters().bytesOut - before) / UPDATE_BYTES
  assert.ok(answers < count / 2, `${answers} answers to ${count} messages, where every third is due`)
})

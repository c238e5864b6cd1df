import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MEETING_RATE, MEETING_WAIT_MS } from '../../src/network/links/limits.ts'
import { type MeetingContext, Meetings } from '../../src/network/links/meetings.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { examplePeerId } from '../support/peer-ids.ts'

function friend() {
  const clock = new VirtualClock()
  const gone = new Set<string>()
  const context = {
    clock,
    stopping: new AbortController().signal,
    admission: { has: (peer: string) => !gone.has(peer) },
  } as unknown as MeetingContext
  const meetings = new Meetings(null)
  const ask = async (from: string, question: string) =>
    new TextDecoder().decode(await meetings.answer(context, from, new TextEncoder().encode(question)))
  return { clock, gone, ask }
}

const [a, b, c] = [examplePeerId(1), examplePeerId(2), examplePeerId(3)]

test('those that ask whom they can meet are told of each other while they are there and go on asking', async () => {
  const { clock, gone, ask } = friend()
  assert.equal(await ask(a, 'who\n'), '')
  assert.equal(await ask(b, 'who\n'), a)
  assert.equal(await ask(c, 'who\n'), `${a}\n${b}`)
  gone.add(b)
  assert.equal(await ask(a, 'who\n'), c)
  await clock.run(MEETING_WAIT_MS + 1)
  assert.equal(await ask(a, 'who\n'), '')
})

test('words for somebody who did not ask to be met go nowhere, and a peer that can be dialled takes none', async () => {
  const { ask } = friend()
  for (const question of [`to ${b} offer\nwords`, `from ${b} offer\nwords`, 'whose\n', '']) {
    await assert.rejects(ask(a, question), { code: 'not_found', message: 'Nobody of that name can be met here.' })
  }
})

test('a peer that asks more often than it may is told so', async () => {
  const { ask } = friend()
  for (let i = 0; i < MEETING_RATE.burst; i++) await ask(a, 'who\n')
  await assert.rejects(ask(a, 'who\n'), { code: 'rate_limited', message: `Peer ${a} asks for others too often.` })
})

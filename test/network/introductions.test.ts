import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type IntroductionContext, Introductions } from '../../src/network/links/introductions.ts'
import { INTRODUCTION_RATE } from '../../src/network/links/limits.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { examplePeerId } from '../support/peer-ids.ts'

test('a peer that introduces more often than it may is told so', async () => {
  const context = {
    clock: new VirtualClock(),
    stopping: new AbortController().signal,
    admission: { directPeers: () => [] },
    node: { peerId: examplePeerId(1) },
  } as unknown as IntroductionContext
  const introductions = new Introductions()
  const [from, nobody] = [examplePeerId(2), new Uint8Array()]
  for (let i = 0; i < INTRODUCTION_RATE.burst; i++) assert.deepEqual(await introductions.answer(context, from, nobody), Uint8Array.of(0))
  await assert.rejects(introductions.answer(context, from, nobody), {
    code: 'rate_limited',
    message: `Peer ${from} introduces too often.`,
  })
})

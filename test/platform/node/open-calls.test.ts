import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LearnerMessage } from '../../../src/platform/node/learner/learner-protocol.ts'
import { OpenCalls } from '../../../src/platform/node/learner/open-calls.ts'
import { GrapevineError } from '../../../src/util/errors.ts'

const names = (posted: readonly LearnerMessage[]) => posted.map((message) => (message.kind === 'call' ? message.call.name : message.kind))
const idOf = (posted: readonly LearnerMessage[], name: string) => {
  const message = posted.find((each) => each.kind === 'call' && each.call.name === name)
  return message?.kind === 'call' ? message.id : -1
}

test('calls are posted in their order and answered by their ids; a refused one keeps no other back', async () => {
  const calls = new OpenCalls()
  const posted: LearnerMessage[] = []
  calls.resume((message) => posted.push(message), [])
  const reached = calls.make('reach', [100])
  const [first, second] = [calls.make('setRateFactor', [0]), calls.make('offerExperience', [10])]
  assert.deepEqual(names(posted), ['reach', 'setRateFactor', 'offerExperience'])
  calls.refused(idOf(posted, 'setRateFactor'), new Error('no'))
  await assert.rejects(first, { message: 'no' })
  calls.answered(idOf(posted, 'offerExperience'), null)
  assert.equal(await second, null)
  calls.answered(idOf(posted, 'reach'), 'there')
  assert.equal(await reached, 'there')
})

test('another thread is first brought to where the old one was, then gets what that one did not answer', async () => {
  const calls = new OpenCalls()
  const [old, next]: [LearnerMessage[], LearnerMessage[]] = [[], []]
  calls.resume((message) => old.push(message), [{ name: 'run', args: [] }])
  const mixed = calls.make('mix', [Float32Array.of(1)])
  const held = calls.make('hold', [])
  calls.answered(idOf(old, 'hold'), undefined)
  await held
  calls.hold()
  const rated = calls.make('setRateFactor', [3])
  calls.resume((message) => next.push(message), [{ name: 'setRateFactor', args: [2] }])
  assert.deepEqual(
    [names(old), names(next)],
    [
      ['run', 'mix', 'hold'],
      ['setRateFactor', 'mix', 'setRateFactor'],
    ],
  )
  // The answer to a call of its own is nobody's.
  calls.answered(idOf(next, 'setRateFactor'), 'nobody')
  calls.answered(idOf(next, 'mix'), undefined)
  await mixed
  const last = next.at(-1)!
  calls.answered(last.kind === 'call' ? last.id : -1, undefined)
  assert.equal(await rated, undefined)
})

test('when it is over, what waits and what is asked later is rejected', async () => {
  const calls = new OpenCalls()
  const waiting = calls.make('run', [])
  calls.end(new GrapevineError('stopped', 'local', 'It was stopped.'))
  await assert.rejects(waiting, { code: 'stopped' })
  await assert.rejects(calls.make('hold', []), { code: 'stopped' })
})

test('a call whose signal aborts is forgotten', async () => {
  const calls = new OpenCalls()
  const posted: LearnerMessage[] = []
  const controller = new AbortController()
  const waiting = calls.make('reach', [1], controller.signal)
  controller.abort()
  await assert.rejects(waiting, { name: 'AbortError' })
  await assert.rejects(calls.make('reach', [1], controller.signal), { name: 'AbortError' })
  calls.resume((message) => posted.push(message), [])
  assert.deepEqual(posted, [])
})

/** `{index}` among real peers that were started by hand. Other ways to start them: index-blocks-ways.test.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEADLINE_MS, Seats, toldFirst } from '../support/seats.ts'

const skip = process.platform === 'linux' ? false : 'finds processes in /proc'
const ENV = ['--env', './seat.mjs']

test('a joiner gets a block of its own and gets it back, and an offset given by hand is kept', { skip }, async (context) => {
  const seats = new Seats(context)
  const creator = seats.spawn('a', ['start', ...ENV, '--set', 'env.seat={index+5000}', '--set', 'n_envs=2'])
  assert.deepEqual([await toldFirst(creator), seats.takeLog()], [null, ['5000']])
  const join = ['join', (await creator.event('listening', DEADLINE_MS)).addresses[0]!, ...ENV]

  const byHand = seats.spawn('b', [...join, '--set', 'env.seat={index+5200}'])
  assert.deepEqual([await toldFirst(byHand), seats.takeLog()], [null, ['5200']])
  const third = seats.spawn('c', join, { HOME: seats.hosts.add('other') })
  assert.deepEqual([await toldFirst(third), seats.takeLog()], ['400', ['5400']])

  await third.status(DEADLINE_MS, ({ steps }) => steps > 0)
  await Promise.all([byHand.terminate(), third.terminate()])
  seats.takeLog()
  const resumed = seats.spawn('c', ['start', '--resume', ...ENV])
  assert.deepEqual([await toldFirst(resumed), seats.takeLog()], ['400', ['5400']])
})

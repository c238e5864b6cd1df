/** The route on which a person plays Connect Four against the policy. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { serveDashboard } from '../../../src/observe/dashboard/server.ts'
import { leftmostBoard } from '../../support/board.ts'
import { fakeObserved } from '../../support/observed.ts'

async function served(context: TestContext, board: ReturnType<typeof leftmostBoard>) {
  const dashboard = await serveDashboard({ ...fakeObserved(0), board }, { host: '127.0.0.1', port: 0 }, 'token')
  context.after(() => dashboard.close())
  return async (moves: string, headers: Record<string, string> = {}) => {
    const response = await fetch(`${dashboard.url}api/board?moves=${moves}`, { headers })
    const answer = (await response.json()) as { error?: { code: string } }
    return response.ok ? answer : [response.status, answer.error?.code]
  }
}

test('the policy answers in either seat, keeps out of full columns, and does not move after the end', async (context) => {
  const ask = await served(context, leftmostBoard())
  assert.deepEqual(await ask(''), { moves: [0], isOver: false, winning: [], version: 7 })
  assert.deepEqual(await ask('3,0,0,0,0,0,0'), { moves: [3, 0, 0, 0, 0, 0, 0, 1], isOver: false, winning: [], version: 7 })
  assert.deepEqual(await ask('0,6,0,6,0,6'), { moves: [0, 6, 0, 6, 0, 6, 0], isOver: true, winning: [14, 21, 28, 35], version: 7 })
  assert.deepEqual(await ask('1,0,2,0,3,0,4'), { moves: [1, 0, 2, 0, 3, 0, 4], isOver: true, winning: [36, 37, 38, 39], version: null })
})

test('an illegal move is not played, another origin is not answered, and other runs have no board', async (context) => {
  const ask = await served(context, leftmostBoard())
  for (const moves of ['0,0,0,0,0,0,0', '7', '1,0,2,0,3,0,4,5']) assert.deepEqual(await ask(moves), [409, 'illegal_move'], moves)
  for (const moves of ['-1', '1.5', '3,,3', 'left']) assert.deepEqual(await ask(moves), [400, 'usage'], moves)
  assert.deepEqual(await ask('3', { origin: 'http://elsewhere.example' }), [403, 'origin'])
  assert.deepEqual(await (await served(context, leftmostBoard('KuhnPoker-v0')))('3'), [404, 'not_found'])
})

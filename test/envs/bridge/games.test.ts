/** PettingZoo's games in turns. Skipped, and said so, where python3 lacks Gymnasium; never in CI. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { findEnvironment, makeEnv, makeVectorEnv, takesTurns } from '../../../src/envs/registry.ts'
import { asTrained, hiddenTurnsText, oneAgentTexts } from '../../../src/envs/rehearsal/fit/upgrade-players.ts'
import { BAD_USAGE, exitCodeOf } from '../../../src/session/exit.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { withoutGymnasium } from './support.ts'

const idOf = (file: string, options = {}) => chooseTask(join(import.meta.dirname, file), options).id

describe('games of PettingZoo', { skip: withoutGymnasium() }, () => {
  test("a row is the mover's view, and a reward the mover's, however the game ends", (context) => {
    const told: string[] = []
    const vector = makeVectorEnv(idOf('scripted.py'), 4, { processes: 2 }, { first: 0, tell: (message) => told.push(message) })
    context.after(() => vector.close())
    const out = allocateBuffers(vector)
    const view = (of: 'observations' | 'finalObservations', i: number) =>
      `${vector.movers![of][i]} sees ${out[of].slice(2 * i, 2 * i + 2).join('')} ${vector.actionMasks![of].slice(4 * i, 4 * i + 4).join('')}`
    vector.reset(0, out.observations)
    const games = [0, 1, 2, 3].map((i) => [view('observations', i)])
    for (let move = 0; move < 3; move++) {
      vector.step(new Int32Array(4).fill(3), out)
      for (const [i, game] of games.entries()) {
        const end = out.terminated[i] ? ' terminated' : out.truncated[i] ? ` truncated where ${view('finalObservations', i)}` : ''
        game.push(`${out.rewards[i]}${end}, ${view('observations', i)}`)
      }
    }
    const opening = ['1 sees 80 0111', '2, 1 sees 81 1011', '-3, 0 sees 72 1101']
    assert.deepEqual(games.slice(0, 3), [
      [...opening, '1 terminated, 1 sees 80 0111'],
      [...opening, '1 truncated where 1 sees 83 1110, 1 sees 80 0111'],
      [...opening, '1 terminated, 1 sees 80 0111'],
    ])
    assert.equal(games[3]![2], '0 truncated where 1 sees 81 1011, 1 sees 80 0111')
    assert.match(told.join(), /^Environment 3 of .* raised AssertionError/)
  })

  test("an opponent gets the mover's observation and mask, and is named where it fails", () => {
    const { echo, lost } = findEnvironment(idOf('scripted.py')).opponents!
    const asked = [Float32Array.of(8, 1), Uint8Array.of(1, 0, 1, 1), seededRandom(1)] as const
    assert.equal(echo!(...asked), 2)
    assert.throws(() => lost!(...asked), {
      message: /^The opponent "lost" of \.\/scripted\.py returned 'left', which is not in Discrete\(4\)/,
    })
  })

  test('rewards that only last() gives are paid once, and turns are taken despite is_parallelizable', (context) => {
    for (const bent of [{ cleared: true }, { cleared: true, restarts: true, parallel: true }]) {
      const options = { ...bent, toll: 5 }
      const game = makeEnv(idOf('sticks.py', options), options)
      context.after(() => game.close())
      for (const seed of [0, 1]) {
        game.reset({ seed })
        assert.deepEqual([game.players, [2, 2, 1, 0].map((action) => game.step(action).reward)], [2, [-5, -5, -5, 1]])
      }
    }
  })

  test('an earlier run of such a game, and one of three players, move all at once and name the flag', (context) => {
    for (const [players, rewards, advice] of [
      ['ab', [0, 0], /is_parallelizable.*start a new run/],
      ['abc', [-6, 0, 6], /is_parallelizable.*two players/],
    ] as const) {
      const options = { parallel: true, cleared: true, restarts: true, toll: 5, players }
      const stated = { id: idOf('sticks.py', options), version: '1', options }
      const spec = findEnvironment(stated.id, options)
      assert.match(spec.hidesTurns ? hiddenTurnsText(stated.id) : oneAgentTexts(stated, spec).join(), advice)
      const vector = makeVectorEnv(stated.id, 1, asTrained(stated, options))
      context.after(() => vector.close())
      const out = allocateBuffers(vector)
      vector.reset(0, out.observations)
      vector.step(new Int32Array(players.length).fill(2), out)
      assert.deepEqual([...out.rewards], rewards)
    }
  })

  test('more than two players, and rewards that do not sum to zero, are refused before a run exists', () => {
    for (const [options, message] of [
      [{ players: 'xoz' }, /has 3 players, and games in turns must have two/],
      [{ loss: 0 }, /gave the rewards 1 to x and 0 to o for one move, and games in turns must have two players whose rewards sum to zero/],
    ] as const) {
      assert.throws(
        () => idOf('scripted.py', options),
        (error: Error) => message.test(error.message) && exitCodeOf(error) === BAD_USAGE,
      )
    }
  })

  test('tic-tac-toe is a game on a board, from a file of two lines and by its id, and can be watched', (context) => {
    const id = idOf('turns.py')
    const game = makeEnv(id, findEnvironment(id).drawn)
    context.after(() => game.close())
    assert.deepEqual([takesTurns(id), game.players, game.observationSpace.shape], [true, 2, [3, 3, 2]])
    assert.equal(game.reset({ seed: 0 }).info.player, 0)
    const moves = [0, 3, 1, 4, 8, 5].map((cell) => game.step(cell))
    assert.deepEqual(
      moves.map(({ reward, terminated, info }) => `${reward} ${terminated} ${info.player}`),
      ['0 false 1', '0 false 0', '0 false 1', '0 false 0', '0 false 1', '1 true 0'],
    )
    assert.deepEqual([moves[0]!.observation.join(''), String(moves[0]!.info.actionMask)], [`01${'0'.repeat(16)}`, '0,1,1,1,1,1,1,1,1'])
    assert.equal(game.render?.().shapes.length, 1)

    const named = chooseTask('gym:tictactoe_v3', {}).id
    assert.deepEqual([named, takesTurns(named)], ['gym:classic/tictactoe-v3', true])
  })
})

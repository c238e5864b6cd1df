import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { moveValues } from '../../src/envs/builtin/connect-four/search.ts'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { findEnvironment, makeEnv, makeVectorEnv } from '../../src/envs/registry.ts'
import { seededRandom } from '../../src/util/random.ts'

const ID = 'ConnectFour-v0'

/** Recorded by scripts/vectors/connect_four.py. */
const { games } = JSON.parse(readFileSync(new URL('../vectors/connect_four.json', import.meta.url), 'utf8')) as {
  games: { columns: string; positions: string[] }[]
}

function position(player: unknown, observation: Float32Array, mask: unknown, reward: number, over: boolean): string {
  return `${player} ${BigInt(`0b${observation.join('')}`).toString(16)} ${(mask as Uint8Array).join('')} ${reward} ${Number(over)}`
}

/** PettingZoo's mask of a full board allows nothing, and ours always allows something. */
const expected = (recorded: string) => recorded.replace(' 0000000 ', ' 1111111 ')

function after(columns: string) {
  const env = makeEnv(ID)
  let last = env.reset()
  for (const column of columns) last = env.step(Number(column))
  return { env, ...last }
}

test("every position of the recorded games is PettingZoo's: mover, observation, mask, reward and end", () => {
  assert.ok(
    games.some(({ positions }) => positions.at(-1)!.endsWith(' 0 1')),
    'one is a draw',
  )
  const env = makeEnv(ID)
  for (const { columns, positions } of games) {
    const first = env.reset()
    const played = Array.from(columns, (column) => {
      const { observation, info, reward, terminated } = env.step(Number(column))
      return position(info.player, observation, info.actionMask, reward, terminated)
    })
    assert.deepEqual([position(first.info.player, first.observation, first.info.actionMask, 0, false), ...played], positions.map(expected))
  }
})

test('the vector form plays them side by side, and begins again where one ends', () => {
  const env = makeVectorEnv(ID, games.length)
  const out = allocateBuffers(env)
  const seen = (row: number, of: 'observations' | 'finalObservations', reward: number, over: boolean) => {
    const mask = env.actionMasks![of].subarray(7 * row, 7 * row + 7)
    return position(env.movers![of][row], out[of].subarray(84 * row, 84 * row + 84), mask, reward, over)
  }
  env.reset(0, out.observations)
  for (let step = 0; step < 50; step++) {
    env.step(
      Int32Array.from(games, ({ columns }) => Number(columns[step % columns.length])),
      out,
    )
    for (const [row, { columns, positions }] of games.entries()) {
      const over = out.terminated[row] === 1
      assert.equal(
        seen(row, over ? 'finalObservations' : 'observations', out.rewards[row]!, over),
        expected(positions[(step % columns.length) + 1]!),
      )
      if (over) assert.equal(seen(row, 'observations', 0, false), positions[0])
    }
  }
})

test('a move into a full column loses and leaves the board', () => {
  const { env } = after('333333')
  const board = env.render!()
  const { reward, terminated } = env.step(3)
  assert.deepEqual([reward, terminated, env.render!()], [-1, true, board])
})

test('a restored vector has the saved movers and masks, and a truncated game its final ones', () => {
  const [env, other] = [makeVectorEnv(ID, 1, { maxEpisodeSteps: 9 }), makeVectorEnv(ID, 1, { maxEpisodeSteps: 9 })]
  const out = allocateBuffers(env)
  env.reset(0, out.observations)
  for (const column of '3333330') env.step(Int32Array.of(Number(column)), out)
  other.restoreState!(env.saveState!())
  assert.deepEqual([other.movers!.observations[0], other.actionMasks!.observations.join('')], [1, '1110111'])
  for (const column of [0, 0]) other.step(Int32Array.of(column), out)
  assert.deepEqual([out.truncated[0], other.movers!.finalObservations[0], other.actionMasks!.finalObservations.join('')], [1, 1, '1110111'])
})

test("the picture has the first player's disc red at the bottom of its column", () => {
  const discs = after('25').env.render!().shapes.filter(
    (shape) => shape.kind === 'circle' && shape.radius > 0.4 && shape.colour !== 0xffffff,
  )
  assert.deepEqual(discs, [
    { kind: 'circle', x: 2.5, y: 0.5, radius: 0.42, colour: 0xe63946 },
    { kind: 'circle', x: 5.5, y: 0.5, radius: 0.42, colour: 0xf9c74f },
  ])
})

test('the opponents win, block, see double threats from 4 plies on, and draw among equal moves', () => {
  const random = seededRandom('opponents')
  const choices = (name: string, columns: string) => {
    const { observation, info } = after(columns)
    const play = () => findEnvironment(ID).opponents![name]!(observation, info.actionMask as Uint8Array, random)
    return [...new Set(Array.from({ length: 60 }, play))].sort().join('')
  }
  for (const name of ['search-2', 'search-4']) {
    assert.equal(choices(name, '060606'), '0', 'wins rather than blocks')
    assert.equal(choices(name, '06060'), '0', 'blocks')
    assert.equal(choices(name, '333333'), '012456')
  }
  assert.equal(choices('search-2', '2233'), '0123456')
  assert.equal(choices('search-4', '2233'), '14', 'makes three that are open at both ends')
  assert.equal(choices('search-4', '223'), '14', 'prevents them')
})

test('the search has the values of trying every sequence of moves in the environment', () => {
  const env = makeEnv(ID)
  const exhaustive = (mask: Uint8Array, plies: number): number[] => {
    const state = env.saveState!()
    return Array.from(mask, (allowed, column) => {
      if (allowed === 0) return Number.NEGATIVE_INFINITY
      env.restoreState!(state)
      const { reward, terminated, info } = env.step(column)
      return terminated || plies === 1 ? reward * plies : 0 - Math.max(...exhaustive(info.actionMask as Uint8Array, plies - 1))
    })
  }
  for (const { columns } of games) {
    for (const left of [2, 3]) {
      const { env: played, observation, info } = after(columns.slice(0, -left))
      for (const plies of [2, 4]) {
        env.restoreState!(played.saveState!())
        assert.deepEqual(moveValues(plies, observation), exhaustive(info.actionMask as Uint8Array, plies), `${columns}, ${plies} plies`)
      }
    }
  }
})

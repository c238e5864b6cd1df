/** What a run of a game left behind: `eval` against each kind of opponent, exports, the report and the library. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { before, test } from 'node:test'
import { createPeer, type Peer } from '../../../src/index.ts'
import { said } from '../../cli/fake.ts'
import { scratchFolder } from '../../support/scratch.ts'

const folder = scratchFolder()
const at = (name: string) => join(folder, name)
const [data, file] = [at('data'), at('policy.safetensors')]
const grapevine = (...argv: readonly string[]) => said(argv)
const evaluated = async (...argv: readonly string[]) => JSON.parse((await grapevine('eval', ...argv, '--json')).out)
let peer: Peer

async function trained(dataDir: string, env: string, steps: number, set = {}): Promise<Peer> {
  const made = createPeer({ env, dataDir, set, until: `steps=${steps}`, deterministic: true, noHttp: true })
  await made.start()
  await made.finished
  return made
}

before(async () => {
  peer = await trained(data, 'ConnectFour-v0', 10_000, { opponent: 'search-2', convolutions: '8x4,16' })
  await peer.export(file)
})

test("eval gives wins, draws and losses by seat, against the run's opponent or the one that is named", async () => {
  const { opponent, wins, draws, losses, seats, mean, returns } = await evaluated(data)
  assert.deepEqual([opponent, peer.status().opponent, wins + draws + losses], ['search-2', 'search-2', 100])
  assert.equal(mean, (wins - losses) / 100)
  for (const [player, seat] of seats.entries()) {
    assert.equal(seat.wins + seat.draws + seat.losses, 50)
    assert.equal(seat.wins, returns.filter((value: number, game: number) => game % 2 === player && value > 0).length)
  }
  const weaker = await evaluated(file, '--opponent', 'random')
  assert.ok(weaker.mean > mean + 0.3, `${weaker.mean} against random, ${mean} against a search`)
  assert.deepEqual((await evaluated(data, '--opponent', 'random', '--of', 'swarm')).returns, weaker.returns)
  assert.deepEqual((await peer.evaluate({ opponent: 'random' })).seats, weaker.seats)
  const { out, err } = await grapevine('eval', data, '--episodes', '4', '--gif', at('game.gif'))
  assert.match(
    out,
    /over 4 games against search-2 with sampled actions\n +SEAT +WINS +DRAWS +LOSSES +RETURN\n +player 0 .*\n +player 1 .*\n +both /,
  )
  assert.deepEqual([err, readFileSync(at('game.gif'), 'latin1').slice(0, 3)], ['', 'GIF'])
})

test('a greedy policy draws level with its own file, and is told that the games were copies', async () => {
  const { out, err } = await grapevine('eval', data, '--opponent', file, '--deterministic', '--episodes', '20', '--json')
  const { mean, distinctGames, opponent } = JSON.parse(out)
  assert.deepEqual([mean, distinctGames, opponent], [0, 2, file])
  assert.match(err, /Only 2 of the 20 games differ/)
  assert.equal((await peer.evaluate({ opponent: data, episodes: 20 })).distinctGames, 20)
})

test('an opponent that is unknown, has other spaces or is no policy is refused by name', async () => {
  await (await trained(at('cart'), 'CartPole-v1', 100)).export(at('cart.safetensors'))
  writeFileSync(at('notes.txt'), 'no policy')
  for (const [policy, opponent, message] of [
    [data, 'search-3', /has no opponent "search-3"; it has random, search-2, search-4, and no policy file/],
    [data, at('cart'), /cart cannot be the opponent\. It does not fit the spaces of ConnectFour-v0: .*was Box\(4\) in training/],
    [data, at('cart.safetensors'), /cart\.safetensors cannot be the opponent\. It does not fit .* was Box\(4\) in training/],
    [data, at('notes.txt'), /notes\.txt cannot be the opponent\./],
    [at('cart'), 'random', /CartPole-v1 is not a two-player game/],
  ] as const) {
    const { code, out, err } = await grapevine('eval', policy, '--opponent', opponent)
    assert.deepEqual([code, out], [2, ''])
    assert.match(err, message)
  }
})

test("Kuhn poker's eval gives the exploitability", async () => {
  const poker = await trained(at('poker'), 'KuhnPoker-v0', 8_000)
  const { exploitability } = await evaluated(at('poker'))
  assert.ok(exploitability > 0.3 && exploitability < 0.458, String(exploitability))
  assert.equal((await poker.evaluate()).exploitability, exploitability)
  assert.match((await grapevine('eval', at('poker'))).out, new RegExp(`\n  exploitability ${exploitability.toFixed(3)} `))
  assert.equal((await evaluated(data)).exploitability, undefined)
})

test("a checkpoint of Connect Four's default network, which is sealed in another thread, is written", async () => {
  await trained(at('large'), 'ConnectFour-v0', 1)
  assert.equal((await evaluated(at('large'), '--episodes', '2')).returns.length, 2)
})

test('the report has the Elo curve, and names the opponent', async () => {
  assert.equal((await grapevine('report', data, '--out', at('report.html'))).code, 0)
  const page = readFileSync(at('report.html'), 'utf8')
  assert.match(page, /Last 100 games against search-2/)
  assert.match(page, /Elo rating/)
})

/** `grapevine compare`: its runs, how it goes on where it stopped, and what wrong values are told. */
import assert from 'node:assert/strict'
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { run } from '../../../src/cli/main.ts'
import { instanceSeed, seedsFrom } from '../../../src/envs/contract/seeds.ts'
import { fakeIo } from '../../cli/fake.ts'
import { scratchFolder } from '../../support/scratch.ts'

const folder = scratchFolder()
const [kept, csv, svg] = ['kept.jsonl', 'curves.csv', 'curves.svg'].map((name) => join(folder, name)) as [string, string, string]

async function compared(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const io = fakeIo()
  const code = await run(['compare', '--results', kept, '--jobs', '1', ...args], io)
  return { code, ...io.written }
}

test('runs are kept as they come, and the same command makes only those that are missing', async () => {
  const small = ['--peers', '1,2', '--seeds', '1', '--until', 'steps=400', '--episodes', '1']
  const first = await compared(...small, '--csv', csv, '--svg', svg)
  assert.deepEqual([first.code, first.err], [0, ''])
  assert.match(first.out, /^2 runs, 0 of them in .*kept\.jsonl already\n1 of 2: a2c, 1 peer, seed 1: /)
  assert.match(first.out, /\n\| together +\| 2 +\|/)
  assert.match(first.out, /\ngrapevine compare --peers 1,2 .*--until steps=400/)
  assert.match(first.out, /\n2 peers end .* but 1 seed cannot tell the two apart/)
  assert.ok(first.out.endsWith(`kept.jsonl and ${csv} and ${svg}.\n`))
  assert.match(readFileSync(csv, 'utf8'), /^env,algo,peers,seed,steps,return\nCartPole-v1,a2c,1,1,\d+,/)
  assert.match(readFileSync(svg, 'utf8'), /^<svg [\s\S]*<\/svg>\n$/)
  // A crash may have cut the last line short.
  appendFileSync(kept, '{"cell":{"al')
  const more = await compared(...small, '--strategy', 'pairwise,broadcast', '--partner', 'matching')
  assert.match(more.out, /^left out: --partner matching does not go with --strategy broadcast; .*\n2 runs, 1 of them in /)
  assert.match((await compared(...small)).out, /^2 runs, 2 of them in /)
})

test('a signal ends the runs under way, which the same command makes later', async () => {
  const io = fakeIo()
  const ended = run(['compare', '--results', join(folder, 'left.jsonl'), '--jobs', '1', '--until', 'steps=10M', '--seeds', '1'], io)
  while (io.listening() === 0) await sleep(10)
  io.leave('SIGINT')
  assert.equal(await ended, 0)
  assert.match(io.written.out, /^3 runs, 0 of them in .*left\.jsonl already\n3 runs to go; the same command resumes them\.\n$/)
  assert.equal(io.listening(), 0)
})

test('a run that fails is told of, and the others go on', async () => {
  const task = join(folder, 'fails.mjs')
  const broken = `export const make = () => ({
  observationSpace: { kind: 'box', shape: [1], low: new Float32Array(1), high: new Float32Array([1]) },
  actionSpace: { kind: 'discrete', n: 2 },
  reset({ seed } = {}) {
    // The first evaluation of the run with seed 1.
    if (seed === ${instanceSeed(seedsFrom(2_000_000))}) process.exit(3)
    return { observation: new Float32Array(1), info: {} }
  },
  step: () => ({ observation: new Float32Array(1), reward: 1, terminated: true, truncated: false, info: {} }),
  close() {},
})
`
  writeFileSync(task, broken)
  const { code, out, err } = await compared('--env', task, '--peers', '2', '--seeds', '2', '--until', 'steps=200', '--episodes', '1')
  assert.equal(code, 1)
  assert.equal(err, 'grapevine: 1 of 2: ppo, 2 peers, seed 1: failed: its process exited with code 3\n')
  assert.match(out, /1 run to go; the same command resumes them\.\n/)
})

describe('one sentence for each wrong value, before anything is written', () => {
  const notes = join(folder, 'notes.txt')
  writeFileSync(notes, 'buy milk')
  const cases: [args: string, sentence: string | RegExp][] = [
    ['--peers 1,x', '--peers must be a whole number from 1 to 4096, not "x".'],
    ['--seeds 0', '--seeds must be a whole number from 1 to 1000, not "0".'],
    ['--until minutes=3', '--until counts steps of each peer here, so that runs can be compared: steps=50k, or solved,steps=50k.'],
    [
      '--strategy pairwise,tree',
      '--strategy names no strategy known here: "tree"; choose one of auto, broadcast, pairwise, push-sum, server, none.',
    ],
    [
      '--strategy broadcast --partner matching',
      '--partner matching does not go with --strategy broadcast; choose one of all, ring, graph:FILE.',
    ],
    ['--set gama=0.9', /^"gama" \(--set\) is not a hyperparameter of a2c; did you mean gamma\?$/],
    ['--seeds 1000 --peers 1,2,3,4,5,6,7,8,9,10,11', 'These are more than 10000 runs; leave some values out.'],
    ['--env MinAtar/Breakout-v0 --until solved,steps=1k', 'MinAtar/Breakout-v0 has no default threshold; give one with --threshold.'],
    ['--vary gamma', '--vary must be KEY=VALUE,VALUE, not "gamma".'],
    ['--env ./nowhere.ts', /cannot serve as an environment/],
    ['--jobs 0', '--jobs must be a whole number from 1 to 1024, not "0".'],
    [`--svg ${folder}`, /^Cannot write .* \(--svg\): EISDIR/],
    ['--nodes 4', 'There is no flag --nodes of compare; write --peers N.'],
  ]
  for (const [args, sentence] of cases) {
    test(args, async () => {
      const io = fakeIo()
      const fresh = join(folder, 'fresh.jsonl')
      assert.equal(await run(['compare', '--results', fresh, ...args.split(' ')], io), 2)
      const told = io.written.err.replace(/^grapevine: /, '').trimEnd()
      if (typeof sentence === 'string') assert.equal(told, sentence)
      else assert.match(told, sentence)
      assert.ok(!existsSync(fresh))
    })
  }

  test('a file of something else is left as it is', async () => {
    const io = fakeIo()
    assert.equal(await run(['compare', '--results', notes], io), 2)
    assert.match(io.written.err, /Results cannot be kept in .*notes\.txt: it holds something else; name another file\.\n$/)
    assert.equal(readFileSync(notes, 'utf8'), 'buy milk')
  })
})

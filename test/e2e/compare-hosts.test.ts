/** `grapevine compare --hosts` with real runs, on hosts that are folders of this machine. Variants: cli/compare-runs.test.ts. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Comparisons } from '../support/comparisons.ts'
import { killAll, processesIn } from '../support/hosts.ts'

const skip = process.platform === 'linux' ? false : 'finds processes in /proc'

const SECRET = 'postgres://me:MARKED@db/rooms'

test('the run of a lost host trains elsewhere, all folders come home, and the printed export works', { skip }, async (context) => {
  const project = new Comparisons(context)
  const { hosts, cwd } = project
  const [a, b] = [hosts.add('a'), hosts.add('b')]
  const command = `compare --env ./room.mjs --set env.database=${SECRET} --vary learningRate=0.003,1e-9 --seeds 1 --until steps=1k --hosts a,b --jobs 0 --csv c.csv --svg c.svg`

  const first = project.start(command)
  const isRun = ({ words }: { readonly words: readonly string[] }) => words.includes('--cell')
  await first.until('a run on b', () => processesIn(b).some(isRun))
  assert.ok(!JSON.stringify(processesIn(join(hosts.root, 'homes'))).includes('MARKED'))
  const doomed = processesIn(b)
  renameSync(b, `${b}-gone`)
  killAll(doomed)
  const { code, said } = await first.ended
  assert.equal(code, 0, said)
  assert.match(said, /seed 1, on b: starts again, because the connection was lost/)
  assert.match(said, /\n1 of 2: ppo, learningRate \S+, seed 1, on a: return -[\d.]+ after 1\.02k steps; .* left\n/)
  assert.match(said, /\| 1 +\| ppo, learningRate 0.003 \|.*\| 1 of 1 \|\n\| 2 +\| ppo, learningRate 1e-9 +\|.*\| 1 of 1 \|/)
  assert.match(said, /no winner, because the seeds are too few.*\n.*It returns -[\d.]+ ± [\d.]+ \(standard error\) over \d+ fresh episodes/)
  assert.deepEqual([processesIn(hosts.root), readdirSync(join(a, '.grapevine/hosts/jobs'))], [[], []])

  const exported = await project.shell(/To export it: (.*)/.exec(said)![1]!).ended
  assert.equal(exported.code, 0, exported.said)
  assert.ok(existsSync(join(cwd, 'policy.onnx')))
  const files = readdirSync(cwd, { recursive: true, encoding: 'utf8' }).filter((name) => statSync(join(cwd, name)).isFile())
  assert.equal(files.filter((name) => /^compare-runs\/ppo-seed1-\w+\/records\//.test(name)).length, 2)
  const holders = files.filter((name) => readFileSync(join(cwd, name), 'latin1').includes('MARKED'))
  assert.deepEqual(
    holders.map((name) => [/secrets\/\w+\.arguments\.json$/.test(name), statSync(join(cwd, name)).mode & 0o077]),
    [
      [true, 0],
      [true, 0],
    ],
  )
  assert.ok(!said.includes('MARKED'))

  const logins = hosts.calls.length
  const again = await project.start(command).ended
  assert.equal(again.said, `2 runs, 2 of them in compare.jsonl already\n${said.slice(said.indexOf('\nroom-v0, until'))}`)
  assert.equal(hosts.calls.length, logins)
})

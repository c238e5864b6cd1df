/** Marked secrets in an argument, a forwarded variable and a data file reach no guest, export, report, log or event. */
import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { BUILT_LAUNCHER } from '../support/built.ts'
import { TestDaemon } from '../support/daemon.ts'
import { FakeHosts } from '../support/hosts.ts'
import { scratchFolder } from '../support/scratch.ts'
import { ROOT } from '../support/tiers.ts'

const DEADLINE_MS = 120_000
const LOCAL = ['--listen', '127.0.0.1:0', '--cores', '1']
const DATABASE = 'postgres://shop:MARKED-7c1e@db.invalid/sales'
const KEY = 'MARKED-key-90b2'
const INCOMES = Array.from({ length: 20 }, (_, i) => String(7_310_001 + 97 * i))
const MARKS = new RegExp(`MARKED|\\b(${INCOMES.join('|')})\\b`)

/** Its errors quote the argument and the variable, as a database's client would. */
const LOANS = `import { readFileSync } from 'node:fs'
export default class Loans {
  observationSpace = { kind: 'box', shape: [1], low: 0, high: 1e8 }
  actionSpace = { kind: 'discrete', n: 2 }
  constructor({ database, fee = 0 }) {
    if (!String(database).endsWith('/sales')) throw new Error('cannot reach ' + database)
    Object.assign(this, { database, fee, steps: 0, next: 0 })
    this.incomes = readFileSync(new URL('incomes.txt', import.meta.url), 'utf8').split('\\n').map(Number)
  }
  reset({ seed } = {}) {
    this.next = seed ?? this.next + 1
    return { observation: [this.incomes[this.next % this.incomes.length]] }
  }
  step(action) {
    if (++this.steps === 700) throw new Error('lost ' + this.database + ' with the key ' + process.env.LOANS_KEY)
    return { observation: [0], reward: action - this.fee, terminated: true, truncated: false }
  }
}`

const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => join(folder, name))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())

function assertClean(what: string, text: string): void {
  const found = MARKS.exec(text)
  assert.equal(found && text.slice(Math.max(0, found.index - 200), found.index + 80), null, `${what} holds a secret`)
}

/** Runs a command in `cwd`, and checks that it prints no secret. */
function commandIn(cwd: string, env: NodeJS.ProcessEnv = {}) {
  return (words: string, expected = 0): string => {
    const ran = spawnSync(process.execPath, [BUILT_LAUNCHER, ...words.split(' ')], {
      cwd,
      env: { ...process.env, ...env },
      encoding: 'utf8',
      timeout: DEADLINE_MS,
    })
    assertClean(`the output of ${words}`, ran.stdout + ran.stderr)
    assert.equal(ran.status, expected, `${words}: ${ran.stdout}${ran.stderr}`)
    return ran.stdout + ran.stderr
  }
}

/** Joins as a guest, and resolves when it has ended, with all that it received. */
async function guest(context: TestContext, cwd: string, words: readonly string[]) {
  const RECEIVED = join(scratchFolder(), 'received')
  const env = { RECEIVED, NODE_OPTIONS: `--import=${pathToFileURL(join(ROOT, 'test/support/recording-guest.ts'))}` }
  const launcher = join(ROOT, 'src/cli/grapevine.cjs')
  const daemon = TestDaemon.spawn(context, ['join', ...words, ...LOCAL, '--no-http', '--until', 'steps=100'], { cwd, env, launcher })
  const { code } = await daemon.ended
  return { daemon, code, said: JSON.stringify([daemon.events, daemon.log]), received: readFileSync(RECEIVED, 'latin1') }
}

test('a creator, a host and a guest train, and no command shows a secret', async (context) => {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `unset LOANS_KEY; PATH='${dirname(process.execPath)}':$PATH`)
  const cwd = scratchFolder()
  writeFileSync(join(cwd, 'loans.mjs'), LOANS)
  writeFileSync(join(cwd, 'incomes.txt'), INCOMES.join('\n'))
  const env = { GRAPEVINE_SSH: hosts.ssh, LOANS_KEY: KEY }
  const own = `--env ./loans.mjs --set env.database=${DATABASE} --set env.fee=0.25`
  const start = `start ${own} --set environments=2 --hosts a --env-vars LOANS_KEY --http 127.0.0.1:0 --metrics csv,tensorboard`
  const creator = TestDaemon.spawn(context, [...start.split(' '), ...LOCAL], { cwd, env, dataDir: join(cwd, 'run'), stepsPerSecond: 300 })
  const { addresses, http } = await creator.event('listening', DEADLINE_MS)
  await creator.status(DEADLINE_MS, ({ peers }) => peers.some(({ state }) => state === 'alive'))
  const grapevine = commandIn(cwd, env)

  const joining = [addresses[0]!, '--env', './loans.mjs']
  const lacking = await guest(context, cwd, joining)
  assert.match(lacking.said, /database of loans-v0 must be given here: text arguments are private.*--set env.database=VALUE/)
  const mistaken = await guest(context, cwd, [...joining, '--set', 'env.database=postgres://db.invalid/sales'])
  assert.match(mistaken.said, /option env.database is not the same here as in the run/)
  const knowing = await guest(context, cwd, [...joining, '--set', `env.database=${DATABASE}`])
  assert.deepEqual([lacking.code, mistaken.code, knowing.code], [3, 3, 0], knowing.said)
  assert.match(knowing.received, /private:[0-9a-f]{16}:.*"sums":/s)
  assert.doesNotMatch(knowing.said, /environment_differs/)
  for (const { said, received } of [lacking, mistaken, knowing]) assertClean('a guest', said + received)

  const fault = await creator.event('warning', DEADLINE_MS, ({ message }) => message.includes('was recreated'))
  assert.match(fault.message, /lost <env.database> with the key <LOANS_KEY>/)
  for (const route of ['/api/run', '/api/status', '/api/events', '/api/invitation', '/metrics']) {
    const answer = await fetch(new URL(route, http!))
    assert.equal(answer.status, 200, route)
    assertClean(route, await answer.text())
  }
  for (const command of ['status', 'peers', 'invite', 'logs', 'runs'])
    for (const json of ['', ' --json']) grapevine(`${command} --data-dir run${json}`)
  grapevine('stop --all --data-dir run')
  await creator.ended
  assertClean("the creator's events", JSON.stringify([creator.events, creator.log]))

  // The data folder keeps the argument, and an export asks for it.
  grapevine('start --resume --env ./loans.mjs --data-dir run --no-http --cores 1 --until steps=1')
  grapevine('eval run --env ./loans.mjs --episodes 5 --json')
  for (const out of ['policy.safetensors', 'policy.onnx', 'model --format tfjs'])
    grapevine(`export run --env ./loans.mjs --json --out ${out}`)
  assert.match(grapevine('eval policy.safetensors --env ./loans.mjs', 2), /--set env.database=VALUE/)
  assert.doesNotMatch(grapevine(`eval policy.safetensors ${own} --episodes 5`), /differs/)
  assert.match(
    grapevine(`eval policy.safetensors ${own.replace('shop:', 'other:')} --episodes 5`),
    /env.database is private text here and was another/,
  )
  assert.match(grapevine(`start ${own.replace('/sales', '/MARKED')} --data-dir other --json`, 2), /cannot reach <env.database>/)
  grapevine('report run --env ./loans.mjs --out report.html')
  grapevine('report run policy.safetensors --out both.html')
  grapevine(`start ${own} --dry-run --json`)
  assert.match(
    commandIn(cwd)(`envs --check ./loans.mjs --set env.database=${DATABASE} --json`, 2),
    /lost <env.database>.*env.database=VALUE/,
  )
  grapevine(`simulate ${own} --nodes 2 --rounds 1 --set rolloutLength=16 --report simulation.html --json`)
  const compare = `compare ${own} --peers 1 --seeds 1 --until steps=256 --episodes 2 --csv table.csv --svg curves.svg`
  grapevine(compare)
  assert.match(grapevine(compare), /1 run, 1 of them in compare.jsonl already/)

  const holders = [cwd, home].flatMap(filesIn).filter((path) => !path.endsWith('incomes.txt') && MARKS.test(readFileSync(path, 'latin1')))
  assert.ok(holders.some((path) => path.startsWith(home)))
  for (const path of holders) {
    assert.match(path, /(secrets\/\w+\.arguments|samples\/\w+|compare-runs\/tasks\/[\w-]+|\/settings)\.json$|notes\/[\w.-]+$/)
    assert.equal(statSync(path).mode & 0o077, 0, path)
  }
})

test('the printed join command works without stating the argument', async (context) => {
  const cwd = scratchFolder()
  writeFileSync(join(cwd, 'loans.mjs'), LOANS)
  writeFileSync(join(cwd, 'incomes.txt'), INCOMES.join('\n'))
  const words = `start --env ./loans.mjs --set env.database=${DATABASE} --set maxStepsPerSecond=100 --no-http --data-dir run --until minutes=5`
  const creator = spawn(process.execPath, [BUILT_LAUNCHER, ...words.split(' '), ...LOCAL], { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  context.after(() => creator.kill('SIGKILL'))
  let printed = ''
  for await (const chunk of creator.stdout.iterator({ destroyOnReturn: false })) {
    printed += chunk
    if (/ join \S+ .*\n/.test(printed)) break
  }
  assertClean('the greeting', printed)
  const [, pasted] = / (join grapevine:.*)\n/.exec(printed)!
  assert.match(commandIn(cwd)(`${pasted} --data-dir second --until steps=100 --no-http --cores 1`), /stopped after/)
})

test('a stored manifest with a password keeps its run, and is served to trusted peers only', async (context) => {
  const cwd = scratchFolder()
  execFileSync('tar', ['-xzf', join(ROOT, 'test/release/released/4ce20d5a/text-argument.tgz'), '-C', cwd])
  const grapevine = commandIn(cwd)
  grapevine('report run --env ./shop.mjs --out before.html')
  grapevine('report policy.safetensors --out policy.html')
  grapevine('export run --env ./shop.mjs --out again.safetensors')
  grapevine('export policy.safetensors --out again.onnx')
  grapevine('eval policy.safetensors --env ./shop.mjs --episodes 2')

  const resume = ['start', '--resume', '--env', './shop.mjs', '--no-http', ...LOCAL]
  const creator = TestDaemon.spawn(context, resume, { cwd, dataDir: join(cwd, 'run'), stepsPerSecond: 100 })
  const { addresses, run } = await creator.event('listening', DEADLINE_MS)
  assert.ok(run.startsWith('d3947f6ab86bef70'))
  const refused = await guest(context, cwd, [addresses[0]!, '--env', './shop.mjs'])
  assert.equal(refused.code, 3)
  assert.match(refused.said, /admits no guests.*join with the invite token/)
  assert.equal(refused.daemon.all('error')[0]?.code, 'private_manifest')
  assertClean('the guest', refused.said + refused.received)
  const [token] = /grapevine:\S+/.exec(grapevine('invite --data-dir run'))!
  const invited = await guest(context, cwd, [token, '--env', './shop.mjs'])
  assert.equal(invited.code, 0, invited.said)
  grapevine(`join ${addresses[0]} --env ./shop.mjs --data-dir second --until steps=100 --no-http --cores 1`)
  await creator.terminate()

  grapevine('report run --out after.html')
  assertClean("the creator's events", JSON.stringify([creator.events, creator.log]))
  for (const name of ['before.html', 'after.html', 'policy.html', 'again.safetensors', 'again.onnx'])
    assertClean(name, readFileSync(join(cwd, name), 'latin1'))
})

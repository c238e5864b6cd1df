/** Which files a module's environment is made of, who may join with which, and where its policy may be played. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { loadOwnModule } from '../../../src/envs/loading/own-module.ts'
import { findEnvironment } from '../../../src/envs/registry.ts'
import { createPeer, type PeerEvent, registerEnv } from '../../../src/index.ts'
import { uncomparedFiles } from '../../../src/peer/joining/same-environment.ts'
import { readInitialWeights } from '../../../src/saved/initial-weights.ts'
import { resolveSettings } from '../../../src/settings/settings.ts'
import { said } from '../../cli/fake.ts'
import { createdWith, type Files, namesIn, refusalOf, withCrlf, written } from '../../support/own-files.ts'

const SHOP: Files = {
  'shop.ts': `import { appendFileSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tax } from './lib/tax.ts'
const require = createRequire(import.meta.url)
const at = (name: string) => new URL(name, import.meta.url)
await readFile(at('top.txt'))
let price: number | undefined
export function make({ part = 'train', width = 1 }) {
  price ??= Number(readFileSync(at('data/' + part + '.csv'), 'utf8'))
  require('./lib/' + 'lazy.cjs')
  appendFileSync(at('shop.log'), String(performance.now()))
  readFileSync(at('shop.log'))
  const observation = Array(width).fill(0)
  return {
    observationSpace: { kind: 'box', shape: [width], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset() { readFileSync(at('start.txt')); return { observation } },
    step() { return { observation, reward: price! + tax + require('./later.cjs'), terminated: true } },
  }
}
`,
  'lib/tax.ts': 'export const tax = 0\n',
  'lib/lazy.cjs': '\n',
  'later.cjs': 'module.exports = 0\n',
  'top.txt': 'top\n',
  'start.txt': 'start\n',
  'data/train.csv': '1\n',
  'data/test.csv': '2\n',
  'notes.md': 'never opened\n',
}

test('a module is its imports and what it reads with the options of the run, and a mismatch names the file', async () => {
  const manifest = await createdWith(written(SHOP), { set: ['env.part=test'] })
  assert.deepEqual(namesIn(manifest), ['data/test.csv', 'later.cjs', 'lib/lazy.cjs', 'lib/tax.ts', 'shop.ts', 'start.txt', 'top.txt'])
  assert.equal(await refusalOf(manifest, written(withCrlf({ ...SHOP, 'data/train.csv': '7\n' }))), null)
  const other = written({ ...SHOP, 'data/test.csv': '3\n', 'lib/tax.ts': 'export const tax = 1\n' })
  assert.equal(
    await refusalOf(manifest, other),
    "Cannot take part in this run: the files of environment shop-v0 are not the same here: data/test.csv, lib/tax.ts differ from the run's copies; get the files from the run's creator.",
  )
  assert.match((await refusalOf(manifest, other, { resume: 'run' }))!, /have changed since .*data\/test\.csv, lib\/tax\.ts .*--init-from/)
})

test("the run's exclusions hold for a joiner, and what the run included is opened only if the joiner includes it", async () => {
  const manifest = await createdWith(written(SHOP), { include: 'notes.md', exclude: ['data'] })
  const file = written({ ...SHOP, 'data/train.csv': '7\n' })
  assert.match((await refusalOf(manifest, file))!, /notes\.md is among the run's files .* created with --include notes\.md, so add that/)
  assert.equal(await refusalOf(manifest, file, { include: 'notes.md' }), null)
  assert.match((await refusalOf(manifest, file, { include: 'notes.md', exclude: 'top.txt' }))!, /top\.txt is among the run's files/)
})

test('one file has one version with LF, CRLF and a byte-order mark', async () => {
  const text = readFileSync(join(import.meta.dirname, '../../../scripts/examples/my-env.ts'), 'utf8')
  for (const saved of [text, text.replaceAll('\n', '\r\n'), `\ufeff${text}`]) {
    const { environment } = await createdWith(written({ 'my-env.ts': saved }))
    assert.deepEqual([environment.version, environment.files], [digestOf(text).slice(0, 16), undefined])
  }
})

test("a released manifest's digest of CRLF files is accepted with either line ending, and with no other content", async () => {
  const { environment, ...rest } = await createdWith(written(SHOP))
  const crlf = withCrlf(SHOP)
  const version = `${digestOf(crlf['shop.ts']!).slice(0, 16)}+${digestOf(`lib/tax.ts ${digestOf(crlf['lib/tax.ts']!)}`).slice(0, 16)}`
  const released = { ...rest, environment: { id: environment.id, version, options: {} } }
  for (const files of [SHOP, crlf]) assert.equal(await refusalOf(released, written(files)), null)
  // On Windows a release also digested the names with backslashes.
  const onWindows = `${version.split('+')[0]}+${digestOf(`lib\\tax.ts ${digestOf(crlf['lib/tax.ts']!)}`).slice(0, 16)}`
  assert.equal(await refusalOf({ ...released, environment: { ...released.environment, version: onWindows } }, written(SHOP)), null)
  const here = { ...resolveSettings({ command: 'start', addresses: [], flags: {}, file: null, randomSeed: 1 }), exclude: ['lib'] }
  assert.match(
    uncomparedFiles(released, findEnvironment(environment.id), here)!,
    /also uses data\/train\.csv, later\.cjs, start\.txt, top\.txt;/,
  )
  assert.match((await refusalOf(released, written({ ...SHOP, 'lib/tax.ts': 'export const tax = 1\n' })))!, /shop\.ts, or a file/)
})

test('evaluation and export take other options and changed files and report them, but no other spaces', async () => {
  const file = written(SHOP)
  const dataDir = join(dirname(file), 'run')
  const peer = createPeer({ env: (await loadOwnModule(file)).id, dataDir, until: 'steps=64' })
  await peer.start()
  await peer.finished
  const run = (...words: string[]) => said([...words, '--json'])
  const same = await run('eval', dataDir, '--env', file, '--episodes', '2')
  assert.deepEqual([same.err, JSON.parse(same.out).mean], ['', 1])

  const changed = ['--env', written({ ...SHOP, 'lib/tax.ts': 'export const tax = 10\n' }), '--set', 'env.part=test']
  const out = join(dataDir, 'policy.safetensors')
  for (const words of [
    ['export', dataDir, '--out', out],
    ['eval', dataDir],
    ['eval', out],
  ]) {
    const { code, err, out: printed } = await run(...words, ...changed)
    assert.equal(code, 0, err)
    assert.match(err, /differs from training: option env\.part is private text here and was not set in training; lib\/tax\.ts differs/)
    if (words[0] === 'eval') assert.equal(JSON.parse(printed).mean, 12)
  }
  const wider = await said(['export', dataDir, '--out', out, '--env', file, '--set', 'env.width=3'])
  assert.match(wider.err, /does not fit the spaces of shop-v0: observation is Box\(3\) here and was Box\(1\) in training/)
  assert.notEqual(wider.code, 0)
})

test('a program includes files, evaluates with other options, and begins a harder level with an export', async () => {
  registerEnv('Level-v0', ({ level = 1 }) => ({
    observationSpace: { kind: 'box', shape: [1], low: -Infinity, high: Infinity },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: [5_000] }),
    step: () => ({ observation: [5_000], reward: Number(level), terminated: true, truncated: false }),
  }))
  const rules = written({ 'rules.txt': 'rules' })
  const at = (name: string) => join(dirname(rules), name)
  const first = createPeer({ env: 'Level-v0', include: rules, dataDir: at('one'), until: 'steps=64' })
  await first.start()
  await first.finished
  assert.deepEqual(
    (await first.policy()).facts.environment.files?.digests.map(([, digest]) => digest),
    [digestOf('rules').slice(0, 16)],
  )
  const { mean, differences } = await first.evaluate({ episodes: 2, set: { 'env.level': 3 } })
  assert.deepEqual([mean, differences], [3, ['option env.level is 3 here and was not set in training']])

  await first.export(at('policy.safetensors'))
  assert.equal(Math.round((await readInitialWeights(at('policy.safetensors'))).normalisers.at(-1)!.mean[0]!), 5_000)
  const second = createPeer({
    env: 'Level-v0',
    set: ['env.level=2'],
    initFrom: at('policy.safetensors'),
    dataDir: at('two'),
    until: 'steps=64',
  })
  const events: PeerEvent[] = []
  second.on((event) => events.push(event))
  await second.start()
  await second.finished
  const warnings = events.flatMap((event) => (event.event === 'warning' && event.code === 'init_from' ? [event.message] : []))
  assert.equal(warnings.length, 1)
  assert.match(warnings[0]!, /trained otherwise: option env\.level is 2 here/)
})

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

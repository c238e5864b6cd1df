/** From a data folder to its policy, with checkpoints whose weights always choose one action, and an environment that pays for action 1. */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { before, test } from 'node:test'
import { run } from '../../src/cli/main.ts'
import { alreadyChosen } from '../../src/daemon/results/run-policy.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { loadPolicy } from '../../src/library/saved.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { loadReturned } from '../../src/session/train/returned.ts'
import { type Checkpoint, type CheckpointFacts, checkpointFile } from '../../src/store/checkpoint-file.ts'
import { bestName, type LoadedCheckpoint, loadCheckpoint, startName } from '../../src/store/checkpoints.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { fetchedName, saveHost, unaskedHost } from '../../src/store/hosts.ts'
import { digitsOf } from '../../src/store/numbered-files.ts'
import { actingState } from '../../src/store/swarm-policies.ts'
import { decodeManifest, requireOwn } from '../../src/wire/manifest.ts'
import { fakeIo, said } from '../cli/fake.ts'
import { FakeHosts } from '../support/hosts.ts'
import { scratchFolder } from '../support/scratch.ts'

const root = scratchFolder()
const [lever, log] = [join(root, 'lever.mjs'), join(root, 'steps.log')]

/** Each instance logs its thread at its first step. */
const LEVER = `import { appendFileSync } from 'node:fs'
import { threadId } from 'node:worker_threads'
export default function make({ pays = 1, length = 5, waitMs = 0 } = {}) {
  let [steps, luck, isLogged] = [0, 0, false]
  return {
    observationSpace: { kind: 'discrete', n: 2 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: ({ seed } = {}) => ((steps = 0), (luck = (seed ?? luck + 13) % 97), { observation: 0, info: {} }),
    step(action) {
      if (!isLogged) appendFileSync(${JSON.stringify(log)}, threadId + ' ')
      isLogged = true
      if (waitMs > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, waitMs)
      return { observation: 0, reward: Number(action === pays) + luck / 1000, terminated: ++steps === length, truncated: false, info: {} }
    },
  }
}`

const folders = new Map<LoadedCheckpoint, string>()

async function trained(...flags: readonly string[]): Promise<LoadedCheckpoint> {
  const path = mkdtempSync(join(root, 'trained-'))
  const local = ['--data-dir', path, '--listen', '127.0.0.1:0', '--no-http']
  const { code, err } = await said(['start', '--env', lever, '--algo', 'a2c', '--until', 'steps=1', ...local, ...flags])
  assert.equal(code, 0, err)
  const checkpoint = await loadCheckpoint(folderStorage(path), path)
  folders.set(checkpoint, path)
  return checkpoint
}

let usual: LoadedCheckpoint
before(async () => {
  writeFileSync(lever, LEVER)
  usual = await trained('--set', 'environments=4')
})

type Saved = readonly [action: number, version: number, facts?: Partial<CheckpointFacts>]
type PeerFiles = readonly [last: Saved, best?: Saved]

function bytesOf({ manifestBytes, ...base }: Checkpoint, [action, version, more]: Saved): Uint8Array {
  const { slices, parameterCount } = layout(requireOwn(decodeManifest(manifestBytes)).network)
  const parameters = new Float32Array(parameterCount)
  parameters[slices.find(({ name }) => name === 'logits/bias')!.offset + action] = 20 + version
  const facts = { ...base.facts, version, steps: 100 * version, episodes: 20 * version, ...more }
  return sealTensors(checkpointFile({ facts, manifestBytes, state: { ...actingState(base.state), parameters } }))
}

async function folderOf([last, best]: PeerFiles, hosts: Readonly<Record<string, PeerFiles>> = {}, base = usual): Promise<string> {
  const path = mkdtempSync(join(root, 'run-'))
  const [storage, id] = [folderStorage(path), base.facts.run]
  await storage.write(base.name, bytesOf(base, last))
  if (best) await storage.write(bestName(digitsOf(id)), bytesOf(base, best))
  for (const [name, [newest, policy = newest]] of Object.entries(hosts)) {
    const peer = { name, id: name, folder: '', state: 'stopped' as const, steps: 0, returnMean: null, cause: null, exceptions: [] }
    await saveHost(storage, id, name, { ...unaskedHost({ name, peers: 1 }), peers: [peer], fetchedAtUnixSeconds: 1, isFinal: true })
    await storage.write(fetchedName(id, name, 'newest'), bytesOf(base, newest))
    await storage.write(fetchedName(id, name, 'policy'), bytesOf(base, policy))
  }
  return path
}

const threads = (): string[] => readFileSync(log, 'utf8').split(' ').slice(0, -1)

/** The version that is exported, the instances that were stepped for it, and what the user is told. */
async function exported(path: string, ...flags: readonly string[]): Promise<[number, number, ...string[]]> {
  writeFileSync(log, '')
  const { code, out, err } = await said(['export', path, '--env', lever, '--out', join(root, 'out.safetensors'), '--json', ...flags])
  assert.equal(code, 0, err)
  const { version, notes = [] } = JSON.parse(out)
  // Loading a module tries one instance for each set of options, to find action masks and players.
  const probes = flags.includes('--set') ? 2 : 1
  return [version, threads().length - probes, ...notes]
}

const scored = (mean: number, lastVersion?: number): Partial<CheckpointFacts> => ({ evaluation: { mean, episodes: 20, lastVersion } })

test('a stored score decides nothing, the last policy wins a tie, and a settled result is not played', async () => {
  const cases: readonly [Saved, Saved, number[]][] = [
    [
      [1, 9],
      [0, 3, scored(1_000)],
      [9, 4],
    ],
    [
      [1, 9],
      [1, 3, scored(1_000)],
      [9, 4],
    ],
    [
      [0, 9],
      [1, 3, scored(-1_000)],
      [3, 4],
    ],
    [
      [1, 9],
      [0, 3, scored(0, 9)],
      [3, 0],
    ],
    [
      [1, 9],
      [0, 3, scored(0, 8)],
      [9, 4],
    ],
  ]
  for (const [last, best, expected] of cases) assert.deepEqual(await exported(await folderOf([last, best])), expected)
})

test('a starting policy that no final evaluation has compared is a contender, and the choice remembers the gain', async () => {
  const chosenWith = async (last: Saved, start: Saved) => {
    const path = await folderOf([last])
    await folderStorage(path).write(startName(digitsOf(usual.facts.run)), bytesOf(usual, start))
    const [version] = await exported(path)
    const { gain, verdict, isKept } = (await alreadyChosen(path))!.start!
    return [version, Math.round(gain), verdict, isKept]
  }
  assert.deepEqual(await chosenWith([0, 9], [1, 0]), [0, 0, 'worse', true])
  assert.deepEqual(await chosenWith([1, 9], [0, 0]), [9, 5, 'better', false])
  assert.deepEqual(await chosenWith([1, 9], [1, 0]), [9, 0, 'unclear', false])
})

test('an earlier policy that earns more only by using up a field does not win, but one that earns more for good does', async () => {
  const field = join(root, 'field.mjs')
  // Action 1 earns 1.5 a step in place of 1. If the field `tires`, it earns nothing after four such steps, and an episode has five.
  writeFileSync(
    field,
    `export default function make({ tires = true } = {}) {
      let [steps, used] = [0, 0]
      return {
        observationSpace: { kind: 'discrete', n: 5 },
        actionSpace: { kind: 'discrete', n: 2 },
        reset: () => ((steps = used = 0), { observation: 0, info: {} }),
        step(action) {
          const reward = used === 4 ? 0 : 1 + action / 2
          if (tires) used = Math.min(4, used + action)
          return { observation: used, reward, terminated: false, truncated: ++steps === 5, info: {} }
        },
      }
    }`,
  )
  const versions = []
  for (const tires of [true, false]) {
    const base = await trained('--env', field, '--set', `env.tires=${tires}`)
    versions.push(
      (
        await exported(
          await folderOf(
            [
              [0, 9],
              [1, 3, scored(6)],
            ],
            {},
            base,
          ),
          '--env',
          field,
        )
      )[0],
    )
  }
  assert.deepEqual(versions, [9, 3])
})

test("a launcher's folder gives its hosts' last and best policy, which a test set does not choose", async () => {
  const path = await folderOf([[1, 0]], {
    a: [[0, 9]],
    b: [
      [0, 8],
      [1, 5],
    ],
  })
  assert.deepEqual(await exported(path, '--of', 'self'), [9, 0])
  assert.deepEqual(await exported(path, '--set', 'env.pays=0'), [5, 4])
  assert.equal((await exported(path, '--of', 'swarm'))[0], 5)
  assert.deepEqual([(await loadPolicy(path)).facts.version, (await loadPolicy(path, { of: 'self' })).facts.version], [5, 9])
})

test("the policy of the launcher's summary wins a tie, unless the hosts trained much longer", async () => {
  const own: PeerFiles = [
    [1, 19],
    [1, 19, scored(5, 19)],
  ]
  for (const [version, expected] of [
    [20, 19],
    [30, 30],
  ] as const)
    assert.equal((await exported(await folderOf(own, { a: [[1, version]] })))[0], expected)
})

test('a folder chooses once, and again only when its policies have changed', async () => {
  const path = await folderOf([[1, 0]], { a: [[0, 9]], b: [[1, 5]] })
  assert.deepEqual(await exported(path), [5, 4])
  assert.deepEqual(await exported(path), [5, 0])
  assert.deepEqual(await exported(path, '--of', 'swarm'), [5, 0])
  await folderStorage(path).write(fetchedName(usual.facts.run, 'a', 'newest'), bytesOf(usual, [1, 12]))
  assert.deepEqual(await exported(path), [12, 4])
})

test('export, runs, status and report give the chosen policy one figure', async () => {
  const path = await folderOf([
    [0, 9],
    [1, 3],
  ])
  cpSync(join(folders.get(usual)!, 'records'), join(path, 'records'), { recursive: true })
  const { out } = await said(['export', path, '--env', lever, '--out', join(root, 'out.safetensors')])
  const [text, figure, episodes] = /(5\.\d+ ± 0\.\d+) \(standard error\) over ([\d,]+) episodes/.exec(out) ?? assert.fail(out)
  assert.match((await said(['runs', path])).out, new RegExp(` ${figure} +${episodes} `))
  assert.ok((await said(['status', '--data-dir', path])).out.includes(text))
  await said(['report', path, '--out', join(root, 'report.html')])
  assert.ok(readFileSync(join(root, 'report.html'), 'utf8').includes(`${episodes} episodes</dt><dd>${figure}<`))
})

test('train returns the policy that export gives, and compares none if evaluations are off', async () => {
  const returned = async (request: object, ended: object = {}): Promise<[number, number]> => {
    const folder = await folderOf([
      [0, 9],
      [1, 3],
    ])
    const warnings: unknown[] = []
    const say = ({ event }: { event: string }) => event === 'warning' && warnings.push(event)
    const { policy } = await loadReturned(
      { set: [], ...request } as never,
      { folder, summary: { reason: 'steps' }, ...ended } as never,
      say,
    )
    if (policy.facts.version === 3) assert.deepEqual(await exported(folder), [3, 0])
    return [policy.facts.version, warnings.length]
  }
  const off = { settings: { evalEvery: 0 } }
  assert.deepEqual(await returned({}), [3, 0])
  assert.deepEqual(await returned({ keep: 'last' }), [9, 0])
  assert.deepEqual(await returned({}, off), [9, 1])
  assert.deepEqual(await returned({ keep: 'best' }, off), [3, 0])
})

test('equal policies are not compared, and play once for --of swarm', async () => {
  const path = await folderOf([[0, 0]], { a: [[1, 9]], b: [[1, 9]] })
  assert.deepEqual(await exported(path), [9, 0])
  assert.deepEqual(await exported(path, '--of', 'swarm'), [9, 4])
})

test('endless episodes are compared too, and what may be a real system is not stepped', async () => {
  const collapsed: PeerFiles = [
    [0, 9, { episodes: 0 }],
    [1, 3],
  ]
  assert.equal((await exported(await folderOf(collapsed, {}, await trained('--set', 'env.length=0'))))[0], 3)
  const [version, , note] = await exported(await folderOf(collapsed, {}, await trained('--set', 'environments=1')))
  // Not even the instance that finds action masks makes a step.
  assert.deepEqual([version, threads().length], [9, 0])
  assert.match(note!, /latest one is taken \(900 steps\): .* may be a real system\. .*best-/)
})

test('episodes that outlast those of training are compared at their whole length', async () => {
  const path = await folderOf(
    [
      [0, 9],
      [1, 3],
    ],
    {},
    await trained('--set', 'env.length=1200'),
  )
  assert.equal((await exported(path))[0], 3)
})

test('without its hosts, a folder names its steps, and refuses to give the starting weights', {
  skip: process.platform === 'linux' ? false : 'finds processes in /proc',
}, async (context) => {
  const env = { GRAPEVINE_SSH: new FakeHosts(context).ssh }
  for (const [version, text] of [
    [0, /only the untrained starting weights/],
    [3, /this machine's own, after 300 steps/],
  ] as const) {
    const [path, io] = [await folderOf([[0, version]]), fakeIo({ env })]
    writeFileSync(join(path, 'hosts.json'), JSON.stringify({ id: '0123456789abcdef', hosts: [{ name: 'gone', peers: 1 }] }))
    const code = await run(['eval', path, '--env', lever, '--of', 'self', '--episodes', '1'], io)
    assert.match(io.written.err, text)
    assert.equal(code === 0, version > 0)
  }
})

test('steps that wait are spread over threads, with the same returns', async () => {
  const path = await folderOf([[1, 9]])
  const returns = async (waitMs: number): Promise<number[]> =>
    JSON.parse((await said(['eval', path, '--env', lever, '--episodes', '40', '--set', `env.waitMs=${waitMs}`, '--json'])).out).returns
  const fast = await returns(0)
  writeFileSync(log, '')
  assert.deepEqual(await returns(10), fast)
  assert.ok(new Set(threads()).size > 2 && new Set(fast).size > 4, `${threads()}: ${fast}`)
})

/** What a host keeps of the files that it is sent. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Trees } from '../../src/launch/host/trees.ts'
import { type SourceFile, sourceFiles } from '../../src/launch/tree.ts'
import { FakeHosts, program } from '../support/hosts.ts'

/** Resolves with the names of the files that had to be sent. */
async function send(trees: Trees, files: readonly SourceFile[]): Promise<string[]> {
  const missing = await trees.offer([files])
  const sent = files.filter(({ digest }) => missing.includes(digest))
  for (const { digest, path } of sent) trees.receive(digest, readFileSync(path, 'base64'))
  return sent.map(({ name }) => name)
}

function setUp(context: ConstructorParameters<typeof FakeHosts>[0]) {
  const { root } = new FakeHosts(context)
  const names = ['-a $(b).py', 'data/empty', 'run']
  mkdirSync(join(root, 'data'))
  writeFileSync(join(root, names[0]!), 'one')
  writeFileSync(join(root, names[1]!), '')
  program(join(root, 'run'), 'go')
  const listed = () => sourceFiles(new Map(names.map((name) => [name, join(root, name)])))
  const base = join(root, '.grapevine/hosts')
  const copy = async () => {
    const trees = new Trees(base)
    const sent = await send(trees, await listed())
    await trees.assemble()
    return { sent, folder: (await trees.commit())[0]! }
  }
  return { root, names, base, listed, copy }
}

test('only what changed is sent, and earlier copies stay as they are', async (context) => {
  const { root, names, copy } = setUp(context)
  const first = await copy()
  assert.deepEqual(first.sent, names)
  assert.equal(statSync(join(first.folder, 'run')).mode & 0o777, 0o700)
  assert.deepEqual(await copy(), { sent: [], folder: first.folder })

  writeFileSync(join(root, names[0]!), 'two')
  const second = await copy()
  assert.deepEqual(second.sent, [names[0]])
  assert.deepEqual(
    [first, second].map(({ folder }) => readFileSync(join(folder, names[0]!), 'utf8')),
    ['one', 'two'],
  )

  writeFileSync(join(second.folder, names[0]!), 'what the environment wrote')
  const third = await copy()
  assert.deepEqual(third.sent, [names[0]])
  assert.deepEqual(
    [second, third].map(({ folder }) => readFileSync(join(folder, names[0]!), 'utf8')),
    ['what the environment wrote', 'two'],
  )
})

test('hosts that share a home folder end with one copy, and one that gives up takes nothing from the others', async (context) => {
  const { base, listed } = setUp(context)
  const hosts = [new Trees(base), new Trees(base), new Trees(base)]
  for (const trees of hosts) await send(trees, await listed()).then(() => trees.assemble())
  const [one, other] = await Promise.all([hosts[1]!.commit(), hosts[2]!.commit(), hosts[0]!.discard()])
  assert.deepEqual(one, other)
  assert.equal(readdirSync(join(base, 'copies')).length, 1)
  assert.equal(readFileSync(join(one[0]!, 'run'), 'utf8'), 'go')
})

test('a file that changes while it is sent is noticed, and nothing is left', async (context) => {
  const { root, base, listed } = setUp(context)
  const [trees, files] = [new Trees(base), await listed()]
  writeFileSync(join(root, 'run'), 'edited')
  await send(trees, files)
  await assert.rejects(trees.assemble(), /run changed while it was copied/)
  await trees.discard()
  assert.equal(existsSync(join(root, '.grapevine')), false)
})

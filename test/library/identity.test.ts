/** What stays the same across loaders and threads: a class's version, and its errors. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { registerHooks, stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { transformSync } from 'esbuild'
import { NOTES_VARIABLE, noteStack } from '../../src/envs/host/notes.ts'
import { hasVersion } from '../../src/envs/identity/files/upgrade-versions.ts'
import { lend } from '../../src/envs/loading/remote/lending.ts'
import { named } from '../../src/library/environments.ts'
import { LibraryThread } from '../../src/library/thread/thread.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { sha256Hex } from '../../src/util/sha256.ts'
import { scratchFolder } from '../support/scratch.ts'

const SOURCE = `export class Pay {
  pay: number = 1000 // a comment
  step = (action: number) => ({ reward: action * this.pay, info: undefined })
}
export default class extends Pay {}
export const arrow = (_options: object) => new Pay()
export const object = { make(): Pay { return new Pay() } }
`

function lent(env: unknown): { version: string; loadedVersion: string } {
  return Reflect.get(named(env), 'lent')
}

test('a loader that rewrites a file, as tsx does, changes no version, and its earlier versions are still known', async () => {
  const url = pathToFileURL(join(scratchFolder(), 'pay.ts'))
  writeFileSync(url, SOURCE)
  const { code } = transformSync(SOURCE, {
    loader: 'ts',
    minifyWhitespace: true,
    keepNames: true,
    sourcemap: 'inline',
    sourcefile: url.href,
  })
  const plain = await import(`data:text/javascript,${encodeURIComponent(stripTypeScriptTypes(SOURCE))}`)
  process.setSourceMapsEnabled(true)
  const hooks = registerHooks({ load: () => ({ format: 'module', source: code, shortCircuit: true }) })
  const rewritten = await import(url.href).finally(() => hooks.deregister())
  const versions = (module: object) => Object.values(module).map((env) => lent(env).version.split('+')[0])
  const [found, pay] = [versions(rewritten), lent(rewritten.Pay)]
  process.setSourceMapsEnabled(false)
  assert.deepEqual(found, versions(plain))
  for (const { Pay } of [plain, rewritten]) assert.ok(hasVersion(pay, sha256Hex(Buffer.from(`${Pay}\n${Pay}`)).slice(0, 12)))
})

test("a class's version covers the modules that it uses, and not the rest of its program", async () => {
  const files = {
    'walk.mjs': "import { PRIZE } from './prize.mjs'\nconst FEE = 1\nexport class Walk { step = () => PRIZE - FEE }",
    'prize.mjs': 'export const PRIZE = 10',
    'plot.mjs': 'export const plot = 1',
    'main.mjs': `import { train } from 'grapevine-rl'
import { plot } from './plot.mjs'
import { Walk as Env } from './walk.mjs'
export const steps = 300, make = () => new Env()
export { Env }`,
  }
  const versionsWith = async (before: string, after: string) => {
    const folder = scratchFolder()
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text.replace(before, after))
    const { Env, make } = await import(pathToFileURL(join(folder, 'main.mjs')).href)
    return [Env, make].map((env) => ({ version: lent(env).version }))
  }
  const first = await versionsWith('', '')
  for (const [before, after, isSame] of [
    ['= 10', '= -10', false],
    ['FEE = 1', 'FEE = 2', false],
    ['= 300', '= 600', true],
    ['plot = 1', 'plot = 2', true],
  ] as const)
    for (const [i, edited] of (await versionsWith(before, after)).entries())
      assert.equal(hasVersion(edited, first[i]!.version), isSame, after)
  // Stored runs have only the digest of the class's text.
  assert.ok(hasVersion(first[0]!, first[0]!.version.split('+')[0]!))
})

test('an exception is the cause only of what reports it, whatever the messages say', async (context) => {
  const thread = new LibraryThread('train.ts', () => undefined)
  context.after(() => thread.end())
  process.env[NOTES_VARIABLE] = thread.notes
  context.after(() => delete process.env[NOTES_VARIABLE])
  noteStack(new RangeError())
  assert.equal((thread.causeOf('environment_failed', 'It is given up.') as Error).name, 'RangeError')
  assert.equal(thread.causeOf('usage', 'Something else.'), undefined)
  noteStack(new GrapevineError('environment', 'local', 'The reward is NaN.'))
  assert.equal(thread.causeOf('environment_failed', 'It is given up.'), undefined)
})

test('under Bun and Deno, a class is told to become a file', () => {
  for (const runtime of ['bun', 'deno']) {
    process.versions[runtime] = '1'
    assert.throws(() => lend({ name: 'Pay', exported: {}, files: [] }, {}), { code: 'usage', message: /default of a file/ })
    delete process.versions[runtime]
  }
})

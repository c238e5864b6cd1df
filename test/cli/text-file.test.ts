/** Files as people, Windows and other programs save them: the same settings, or a sentence that names the cause. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { run } from '../../src/cli/main.ts'
import { readTextFile } from '../../src/platform/node/text-file.ts'
import { readConfigFile } from '../../src/session/config-file.ts'
import { readScenario } from '../../src/sim/scenario.ts'
import { fakeIo } from './fake.ts'

const folder = mkdtempSync(join(tmpdir(), 'gv-'))
after(() => rmSync(folder, { recursive: true, force: true }))

function saved(bytes: Uint8Array | string): string {
  const path = join(folder, 'file.yaml')
  writeFileSync(path, bytes)
  return path
}

/** UTF-16 with the higher byte first. */
function bigEndian(text: string): Uint8Array {
  return Buffer.from(text, 'utf16le').swap16()
}

describe('settings and scenarios are read in every form that says what it is', () => {
  const forms: Readonly<Record<string, (text: string) => Uint8Array | string>> = {
    'with a byte-order mark': (text) => `\uFEFF${text}`,
    'UTF-16 with a mark': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
    'UTF-16, higher bytes first': (text) => bigEndian(`\uFEFF${text}`),
    'lines that end as on Windows': (text) => text.replaceAll('\n', '\r\n'),
    'lines that end as on an old Mac': (text) => text.replaceAll('\n', '\r'),
    'in a fence of Markdown': (text) => `\`\`\`yaml\n${text}\`\`\`\n`,
    'no-break spaces': (text) => text.replaceAll(': ', ':\u00a0'),
  }
  const settings = 'name: Müller\nset:\n  gamma: 0.9\n'
  const scenario = '# ö\n- at: 1s\n  do: heal\n'
  for (const [name, form] of Object.entries(forms)) {
    test(name, async () => {
      assert.deepEqual((await readConfigFile(saved(form(settings)))).values, { name: 'Müller', set: { gamma: 0.9 } })
      assert.deepEqual(readScenario(await readTextFile(saved(form(scenario))), 'x', 2), [{ at: 1_000, do: 'heal' }])
    })
  }
})

test('what only a guess could read is refused with its cause, for both kinds of file', async () => {
  const latin = Buffer.from('env: CartPole-v1\nname: Müller\n', 'latin1')
  const foreign = 'has letters that are not UTF-8, as some Windows programs save them; save the file as UTF-8.'
  const cases = [
    [latin, `line 2 ${foreign}`],
    [Buffer.from('env: CartPole-v1\n', 'utf16le'), `line 1 ${foreign}`],
    ['', 'it is empty.'],
  ] as const
  for (const [bytes, cause] of cases) {
    const path = saved(bytes)
    for (const [args, begin] of [
      [['start', '--dry-run', '--config', path], `Cannot read the settings in ${path} (--config)`],
      [['simulate', '--scenario', path], `Cannot read the scenario ${path}`],
    ] as const) {
      const io = fakeIo()
      assert.deepEqual([await run(args, io), io.written], [2, { out: '', err: `grapevine: ${begin}: ${cause}\n` }])
    }
  }
})

test('anchors, aliases and merged maps mean what they repeat', async () => {
  const path = saved('set: &base { gamma: 0.9 }\nmore: { <<: *base, lambda: 1 }\n')
  assert.deepEqual((await readConfigFile(path)).values, { set: { gamma: 0.9 }, more: { gamma: 0.9, lambda: 1 } })
  const steps = readScenario('- &one { at: 1s, do: crash, peers: &half 0-2, for: 1s }\n- { <<: *one, at: 3s, peers: *half }\n', 'x', 4)
  assert.deepEqual(steps, [
    { at: 1_000, do: 'crash', peers: [0, 1, 2], for: 1_000 },
    { at: 3_000, do: 'crash', peers: [0, 1, 2], for: 1_000 },
  ])
})

test('what --dry-run prints is a settings file for the same run', async () => {
  const [io, again] = [fakeIo(), fakeIo()]
  assert.equal(await run(['start', '--dry-run', '--seed', '3', '--set', 'layers=32'], io), 0)
  assert.equal(await run(['start', '--dry-run', '--config', saved(io.written.out)], again), 0)
  // What limits the speed follows from a timed step, which differs from one call to the next.
  const untimed = (text: string) => text.replace(/; the speed is limited by .*/, '')
  assert.equal(untimed(again.written.out), untimed(io.written.out))
})

test('the example of a settings file can be used as it is, and with every line in force', async () => {
  const path = join(import.meta.dirname, '../../scripts/examples/run.yaml')
  const dryRun = async (file: string) => {
    const io = fakeIo()
    assert.equal(await run(['start', '--dry-run', '--json', '--config', file], io), 0, io.written.err)
    return JSON.parse(io.written.out)
  }
  assert.deepEqual((await dryRun(path)).settings.until, { kind: 'solved', steps: 1_000_000 })
  const { manifest, settings } = await dryRun(saved((await readTextFile(path)).replaceAll(/^#(?=[a-z]| {2})/gm, '')))
  assert.deepEqual([manifest.name, manifest.environment.options, settings.evalEvery], ['First try', { length: 1 }, 50_000])
})

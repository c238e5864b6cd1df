/** What a browser loads before its peer's first step stays small: classrooms share one access point. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readTabPage } from '../../../src/platform/browser/files.ts'

/** Compressed, of a run of CartPole with PPO. */
const MAX_BYTES = 500_000

test('a tab learns after 500 kB', async () => {
  const files = await readTabPage()
  const loaded = new Set<string>()
  const load = (path: string): void => {
    if (loaded.has(path)) return
    loaded.add(path)
    const file = files.get(path)
    assert.ok(file !== undefined, `${path} is served`)
    if (!file.type.startsWith('text/javascript')) return
    const text = file.bytes.toString()
    // Modules that it cannot do without, the worker, the kernels that it fetches, and the engine that multiplies with them.
    const needed = [/(?:from|import) ?"\.(\/[^"]+)"/g, /new Worker\("([^"]+)"/g, /import\("\.(\/[^"]+)"\)\)\.createWasmEngine/g]
    for (const pattern of needed) for (const [, other] of text.matchAll(pattern)) load(other!)
  }
  const index = files.get('/join')!.bytes.toString()
  load('/join')
  for (const [, path] of index.matchAll(/(?:src|href)="(\/[^"]+)"/g)) load(path!)
  for (const path of files.keys()) if (path.endsWith('.wasm')) load(path)
  for (const part of ['CartPole-v1', 'as createWasmEngine']) {
    const found = [...loaded].some((path) => files.get(path)!.bytes.includes(part))
    assert.ok(found, `${part} is in what the page loads`)
  }
  const bytes = [...loaded].reduce((sum, path) => sum + files.get(path)!.compressed.length, 0)
  assert.ok(bytes <= MAX_BYTES, `it loads ${bytes} bytes; node scripts/build-tab.ts --largest lists what weighs most`)
  assert.ok(!loaded.has('/main.js'), 'what shows the peer comes once there is one')
})

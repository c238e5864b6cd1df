/** `grapevine.load_policy` in Python acts as the loader in TypeScript does. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { scratchFolder } from '../support/scratch.ts'
import { recorded, WITH_SEQUENCES } from './policies.ts'
import { runPython, withoutNumpy } from './support.ts'

test('policies act in Python as they do here', { skip: withoutNumpy() }, async () => {
  const folder = scratchFolder()
  const cases = [...(await recorded()), ...(withoutGymnasium() ? [] : await recorded(WITH_SEQUENCES))]
  for (const [i, { bytes }] of cases.entries()) writeFileSync(join(folder, `${i}.safetensors`), bytes)
  const described = cases.map(({ name, episodes }, i) => ({ name, file: `${i}.safetensors`, episodes }))
  writeFileSync(join(folder, 'cases.json'), JSON.stringify(described))
  await runPython('test_policy', { GRAPEVINE_POLICIES: folder })
})

test('test sets, long episodes, tables, masks and the spaces in a file', { skip: withoutGymnasium() }, () => runPython('test_predict'))

/** How `grapevine.train` copies what a script defines and sets. The tests themselves are in test_scripts.py. */
import { delimiter } from 'node:path'
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test("a worker's copy has all that its script defined and set", { skip: withoutGymnasium() }, () => runPython('test_scripts'))

/** `.ci/prepare` installs the oldest and the newest Python that the package supports. */
const others = process.env.GRAPEVINE_TEST_PYTHONS?.split(delimiter) ?? []
const skip = others.length === 0 && 'GRAPEVINE_TEST_PYTHONS lists no folders with another python3 that has Gymnasium'

test('so it has with the oldest and the newest Python, which also train', { skip }, async () => {
  for (const folder of others) await runPython('test_scripts', { PATH: folder + delimiter + process.env.PATH })
})

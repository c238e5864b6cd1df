/** Which variables an environment's source names, how a host's are compared, and what `--env-vars` takes. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { likelyVariables, namedVariables } from '../../src/envs/loading/variables.ts'
import { differingVariables, taskVariables, variableDigests, variablesText } from '../../src/launch/variables.ts'
import { readVariables } from '../../src/settings/readers.ts'
import { scratchFolder } from '../support/scratch.ts'

function source(name: string, text: string): string {
  const path = join(scratchFolder(), name)
  writeFileSync(path, text)
  return path
}

test('a source names a variable however it reads it', () => {
  const python = source('a.py', 'KEY = "LATER"\nos.environ["A"], os.getenv(\'B\', "0"), os.path.expandvars("$C/x"), os.environ["HOME"]')
  assert.deepEqual(namedVariables([python]), ['A', 'B', 'C', 'LATER'])
  assert.deepEqual(likelyVariables([python], { C: '1' }), ['A', 'B', 'C'])
  const module = source('a.ts', "const { A, B = 1 } = process.env\nprocess.env.C, process.env['D']")
  assert.deepEqual(namedVariables([module]), ['A', 'B', 'C', 'D'])
  assert.deepEqual(namedVariables([source('b.py', 'MOVES = ["LANG", "EDITOR"]'), source('c.txt', 'os.environ["A"]')]), [])
})

test('the data in the middle of a large pickle is not searched, and its strings are', () => {
  const data = 'A'.repeat(2 ** 22)
  const pickle = source('Shop-env.py', `from grapevine_bridge.pickled import load\nPAYLOAD = "${data}=$MIDDLE=${data}="\nreturn ['FEE']\n`)
  assert.deepEqual(namedVariables([pickle]), ['FEE'])
})

test('a variable that differs on a host is named, without its value', async () => {
  const [here, there] = [
    { FEE: 'secret-1', SAME: 'x', MODE: 'secret-2' },
    { SAME: 'x', MODE: 'secret-3', EXTRA: '' },
  ]
  const names = ['EXTRA', 'FEE', 'MODE', 'SAME', 'constructor', 'unset']
  const differing = await differingVariables(names, async (asked, salt) => variableDigests(asked, salt, there), here)
  const text = variablesText('a', differing, [])
  assert.match(
    text,
    /^Host a .*: EXTRA is set only there, FEE is set only here and MODE has another value there\. .* --env-vars FEE,MODE\.$/,
  )
  assert.doesNotMatch(text, /secret/)
  assert.match(variablesText('a', differing, ['TOKEN']), / --env-vars TOKEN,FEE,MODE\.$/)
})

test('--env-vars takes the names of variables that are set, and never repeats a value', () => {
  assert.deepEqual(readVariables(['A, B', 'A', 'c_1']), { value: ['A', 'B', 'c_1'] })
  for (const given of ['TOKEN=hunter2', { TOKEN: 'hunter2' }, ['A', 7], 'A,']) {
    const read = JSON.stringify(readVariables(given))
    assert.match(read, /must be names of variables/)
    assert.doesNotMatch(read, /hunter2/)
  }
  const path = source('a.py', 'os.environ["A"], os.environ["B"]')
  assert.deepEqual(taskVariables(['A'], [path], { A: '' }), { forwarded: { A: '' }, named: ['B'] })
  assert.throws(() => taskVariables(['A', 'B'], [], { A: '1' }), { code: 'usage', message: /names B, which is not set here/ })
})

/** Which arguments are private, their seals, and what is taken out of messages. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { readArguments } from '../../src/envs/identity/arguments/arguments.ts'
import { isSeal, privateOptions, withSeals } from '../../src/envs/identity/privacy/arguments.ts'
import { withSealsOpened } from '../../src/envs/identity/privacy/opening.ts'
import { withoutPrivateText, withoutSampleValues } from '../../src/envs/identity/privacy/text.ts'
import { clausesOf, differencesOf } from '../../src/envs/rehearsal/fit/fit.ts'
import { slowDigestHex as inBrowser } from '../../src/platform/browser/substitutes/sha256.ts'
import { earlyOptions, readSet } from '../../src/settings/assignments.ts'
import { environmentSet } from '../../src/settings/printed.ts'
import { slowDigestHex } from '../../src/util/sha256.ts'

const OPTIONS = {
  mode: 'hard',
  url: 'postgres://a:b@db.invalid/c',
  tickers: [1, 'ACME'],
  byPath: { '/data/a': 1 },
  weights: { speed: 0.5 },
  fee: 0.1,
  slippery: false,
  port: '{index+5000}',
  table: 'sha256:0123456789abcdef',
}

test('all text of a custom environment is private, of a Gymnasium id what is more than words, and of a built-in one none', () => {
  const names = (id: string, version: string) => Object.keys(privateOptions({ id, version, options: OPTIONS }))
  assert.deepEqual(names('shop-v0', 'ab12'), ['mode', 'url', 'tickers', 'byPath'])
  assert.deepEqual(names('gym:shop-v0', './shop.py ab12'), ['mode', 'url', 'tickers', 'byPath'])
  assert.deepEqual(names('gym:FrozenLake-v1', '1'), ['url', 'byPath'])
  assert.deepEqual(names('CartPole-v1', '1'), [])
  assert.deepEqual(names('CartPole-v1', 'ab12'), ['mode', 'url', 'tickers', 'byPath'])
})

test('only the same text opens a seal, whatever the offset of its index', () => {
  const environment = { id: 'shop-v0', version: 'ab12', options: { url: 'http://sim:{index+5000}/key', fee: 0.1 } }
  const sealed = withSeals({ environment }, 'nonce')
  assert.ok(isSeal(sealed.environment.options.url))
  assert.equal(sealed.environment.options.fee, 0.1)
  assert.deepEqual(withSeals(sealed, 'another nonce'), sealed)
  assert.deepEqual(withSealsOpened(sealed, { 'env.url': environment.options.url }), { environment })
  assert.equal(withSealsOpened(sealed, {}, { url: 'http://sim:{index+6000}/key' }).environment.options.url, 'http://sim:{index+6000}/key')
  assert.deepEqual(withSealsOpened(sealed, {}, { url: 'other' }), sealed)
  assert.deepEqual(differencesOf(sealed.environment, environment), [])
  assert.deepEqual(clausesOf(differencesOf(environment, { ...environment, options: { url: 'other', fee: 0.2 } })), [
    'option env.url is private text here and was another text in training',
    'option env.fee is 0.2 here and was 0.1 in training',
  ])
  assert.match(JSON.stringify(readSet([`env.url=${sealed.environment.options.url}`])), /only the digest of a private text for env.url/)
})

test('the slow digest is scrypt, in Node and in a browser', () => {
  // hashlib.scrypt(b"text", salt=b"salt", n=2**15, r=8, p=1, dklen=16, maxmem=2**26)
  assert.deepEqual(
    [slowDigestHex('text', 'salt'), inBrowser('text', 'salt')],
    ['5dbcb2d2c14cc543e32b49d6aaab1585', '5dbcb2d2c14cc543e32b49d6aaab1585'],
  )
})

test('a stored argument is read back as it was, by a resume and as a settings file', () => {
  const text = fc.oneof(fc.string(), fc.constantFrom('007', 'True', 'null', '[a]', '"quoted"', "it's", 'C:\\data\\a', 'a\nb', '1..2'))
  const value = fc.oneof(text, fc.array(fc.oneof(text, fc.integer())), fc.record({ name: text }))
  const check = (one: unknown) => {
    const stored = JSON.parse(JSON.stringify(environmentSet({ option: one }, true)))
    assert.equal(JSON.stringify(readArguments(stored)['env.option']), JSON.stringify(one))
    assert.equal(JSON.stringify(earlyOptions([stored]).option), JSON.stringify(one))
  }
  fc.assert(fc.property(value, check), { seed: 1, numRuns: 200 })
})

test("a message loses quoted values, but keeps ordinary words and its command's paths", () => {
  const values = { 'env.url': 'pg://a:secret@db/c', 'env.split': 'test', 'env.out': '/work/logs', 'env.users': ['ada@db'] }
  const hidden = (message: string) => withoutPrivateText(message, values)
  assert.equal(
    hidden("The test failed: no route to 'pg://a:secret@db/c' for ada@db."),
    "The test failed: no route to '<env.url>' for <env.users>.",
  )
  // The spellings are those of Python's repr, ascii, json.dumps and urllib.parse.quote_plus.
  for (const spelt of String.raw`it\'s "ü"\\$&|it\'s "\xfc"\\$&|it's \"\u00fc\"\\$&|it%27s+%22%C3%BC%22%5C%24%26`.split('|'))
    assert.equal(withoutPrivateText(`No login: ${spelt}.`, { 'env.pw': `it's "ü"\\$&` }), 'No login: <env.pw>.')
  assert.equal(
    hidden('Resume: grapevine start --data-dir /work/logs/run --set env.out=/work/logs --set env.split=test'),
    'Resume: grapevine start --data-dir /work/logs/run --set env.out=VALUE --set env.split=VALUE',
  )
  assert.equal(
    withoutSampleValues('observation[0] in step 3 of episode 1 is 61001 there and -1.5e-7 where the run was created.'),
    'observation[0] in step 3 of episode 1 is not the same there as where the run was created.',
  )
})

test('advice that names a placeholder stays whole if an argument is that placeholder', () => {
  const advice = 'Put {role} or {index} in the path; out/{role} is taken.'
  assert.equal(withoutPrivateText(advice, { 'env.tag': '{role}', 'env.port': '{index}' }), advice)
  assert.equal(withoutPrivateText(advice, { 'env.folder': 'out/{role}' }), 'Put {role} or {index} in the path; <env.folder> is taken.')
})

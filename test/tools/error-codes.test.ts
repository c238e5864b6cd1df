/** Every code with which src creates a GrapevineError is expected, as a whole quoted word outside comments, by some test. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { filesUnder, ROOT } from '../support/tiers.ts'

/** Codes without a test, and why. A code that gains one must leave this list. */
const BEYOND_TESTS: Readonly<Record<string, string>> = {
  bridge_lost: 'the thread of the bridge itself dies or hangs',
  checkpoint_size: 'takes a checkpoint of gigabytes',
  comparison: 'reaches a program only if the process of a comparison is killed; test/e2e/cli/compare-runs.test.ts checks its rows',
  no_simd: 'takes a machine without WebAssembly SIMD',
  page_missing: 'takes a tree that was not built',
  stalled: 'takes a peer that sends a snapshot slowly without ever pausing',
}

const withoutComments = (text: string): string => text.replace(/^\s*(\/\/|\/\*|\*|#).*| \/\/ .*/gm, '')

function untested(source: string, tests: string): string[] {
  const created = withoutComments(source).matchAll(/new GrapevineError(?:<\w+>)?\(\s*'(\w+)'/g)
  const quoted = new Set(Array.from(withoutComments(tests).matchAll(/(['"])(\w+)\1/g), (match) => match[2]))
  return [...new Set(Array.from(created, (match) => match[1]!))].filter((code) => !quoted.has(code)).sort()
}

function textOf(folder: string): string {
  const paths = filesUnder(folder).filter((path) => /\.(ts|py)$/.test(path) && join(ROOT, path) !== import.meta.filename)
  return paths.map((path) => readFileSync(join(ROOT, path), 'utf8')).join('\n')
}

test('a code in a comment, a title or a longer word does not count as tested', () => {
  const source = "throw new GrapevineError(\n  'no_bananas', 'local', 'Bananas are sold out.')"
  for (const tests of ["// 'no_bananas'", "/** 'no_bananas' */", "test('no_bananas is thrown')", "{ code: 'no_bananas_left' }"]) {
    assert.deepEqual(untested(source, tests), ['no_bananas'], tests)
  }
  assert.deepEqual(untested(source, "assert.throws(buy, { code: 'no_bananas' })"), [])
})

test('every error code is expected by a test', () => {
  const source = textOf('src')
  assert.ok(untested(source, '').length > 50, 'the codes were found')
  assert.deepEqual(untested(source, textOf('test')), Object.keys(BEYOND_TESTS).sort())
})

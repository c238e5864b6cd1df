/** Code asks an algorithm's definition what it can do. Only the algorithms themselves and the manifest's reader know them by name. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import ts from 'typescript'
import { ALGORITHMS } from '../../src/learn/algorithms/registry.ts'

/** library/choices.ts holds types that are generated from the registry. */
const EXEMPT = /^src\/(learn\/algorithms\/|wire\/|library\/choices\.ts$)|\/built\//

/** Lines on which an id is a whole string, a key or another name, or the folder of an import. Comments and sentences may mention one. */
function linesNaming(text: string): readonly number[] {
  const file = ts.createSourceFile('file.ts', text, ts.ScriptTarget.Latest)
  const lines: number[] = []
  const visit = (node: ts.Node): void => {
    const word = ts.isIdentifier(node) || ts.isStringLiteralLike(node) ? node.text : ''
    if (ALGORITHMS.some((id) => word === id || word.includes(`algorithms/${id}/`)))
      lines.push(file.getLineAndCharacterOfPosition(node.getStart(file)).line + 1)
    ts.forEachChild(node, visit)
  }
  visit(file)
  return lines
}

test('the search finds comparisons, lists, tables and imports, and leaves sentences alone', () => {
  const found = [
    "id === 'ppo'",
    "['x', `sac`].includes(id)",
    'const lag = { a2c: 32 }',
    'lag.apex',
    "import '../algorithms/a3c/threads.ts'",
  ]
  assert.deepEqual(linesNaming([...found, "fail('use ppo') // 'sac'"].join(';\n')), [1, 2, 3, 4, 5])
})

test('no other code names an algorithm', () => {
  const root = join(import.meta.dirname, '../..')
  const paths = globSync('src/**/*.{ts,js}', { cwd: root }).map((path) => path.replaceAll('\\', '/'))
  assert.ok(paths.length > 500, 'the sources were found')
  const named = paths
    .filter((path) => !EXEMPT.test(path))
    .flatMap((path) => {
      const text = readFileSync(join(root, path), 'utf8')
      return ALGORITHMS.some((id) => text.includes(id)) ? linesNaming(text).map((line) => `${path}:${line}`) : []
    })
  assert.deepEqual(named, [])
})

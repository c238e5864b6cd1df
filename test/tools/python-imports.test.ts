/** No Python files import each other in a circle. Imports inside functions count too. dependency-cruiser checks the same for TypeScript. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { test } from 'node:test'
import { filesUnder, ROOT } from '../support/tiers.ts'

/** The folders of the packages that other folders import by name. */
const PACKAGE_FOLDERS = ['src/python', 'src/envs/python/server']

/** For each import, the dotted names that it may mean, the most specific first: `from a import b` means `a.b` if that is a module. */
function importsIn(source: string): string[][] {
  const code = source.replace(/"""[\s\S]*?"""|#.*/g, '')
  const names = (list: string) => list.split(',').flatMap((part) => /[\w.*]+/.exec(part) ?? [])
  return [
    ...[...code.matchAll(/^ *import (.+)/gm)].flatMap(([, list]) => names(list!).map((name) => [name])),
    ...[...code.matchAll(/^ *from (\S+) import (\([^)]*|.+)/gm)].flatMap(([, from, list]) =>
      names(list!).map((name) => [`${from!.replace(/\w$/, '$&.')}${name}`, from!]),
    ),
    ...[...code.matchAll(/import_module\(f?"(?:\{__package__\})?([\w.]+)"/g)].map(([, name]) => [name!]),
  ]
}

/** The files that a dotted name may mean in `file`. */
function pathsOf(name: string, file: string): string[] {
  const dots = /^\.*/.exec(name)![0].length
  const folder = posix.dirname(file)
  const folders = dots > 0 ? [posix.join(folder, '../'.repeat(dots - 1))] : [...PACKAGE_FOLDERS, folder]
  const paths = folders.map((base) => posix.join(base, ...name.split('.')))
  return paths.flatMap((path) => [posix.join(path, '__init__.py'), `${path}.py`])
}

/** At least one circle if there is any, each as the files along it. `sources` holds the text of each file. */
function circlesIn(sources: ReadonlyMap<string, string>): string[][] {
  const circles: string[][] = []
  const seen = new Set<string>()
  const visit = (file: string, importers: readonly string[]): void => {
    if (importers.includes(file)) circles.push(importers.slice(importers.indexOf(file)))
    if (seen.has(file)) return
    seen.add(file)
    for (const names of importsIn(sources.get(file)!)) {
      const imported = names.flatMap((name) => pathsOf(name, file)).find((path) => sources.has(path))
      if (imported !== undefined && imported !== file) visit(imported, [...importers, file])
    }
  }
  for (const file of sources.keys()) visit(file, [])
  return circles
}

test('no Python files import each other in a circle', () => {
  const files = ['src', 'scripts', 'test'].flatMap(filesUnder).filter((path) => path.endsWith('.py'))
  assert.ok(files.includes('src/python/grapevine/__init__.py'))
  assert.deepEqual(circlesIn(new Map(files.map((file) => [file, readFileSync(`${ROOT}/${file}`, 'utf8')]))), [])
})

test('a circle is found in every form of import, but not in a docstring or a comment', () => {
  const [a, b] = ['src/python/p/a.py', 'src/python/p/inner/b.py']
  const circles = (back: string) => circlesIn(new Map(Object.entries({ [a]: 'from .inner.b import B', [b]: back })))
  for (const back of [
    'from ..a import A',
    'def f():\n    from .. import c, a as d',
    'from p import (\n    c,\n    a,\n)',
    'import os, p.a',
    'importlib.import_module("p.a")',
  ]) {
    assert.deepEqual(circles(back), [[a, b]], back)
  }
  assert.deepEqual(circles('"""\nimport p.a\n"""\nfrom .. import c  # , a'), [])
})

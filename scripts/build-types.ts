/**
 * Types of the built package: of what tsc declares, the declarations that the entries' exports lead to, and nothing else. What is public then leads to
 * no package but TensorFlow.js, where a project has installed it, and a program checks without `skipLibCheck` or Node's types.
 *
 * Declaration files are flat: imports, exports and declarations at the top. A declaration needs whatever its words name, which may be too much.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import ts from 'typescript'

/** A line of code that imports the types of a library that only a program that uses it has installed; for others they are `any`. */
const OPTIONAL = /^(?! *\/?\*).*(from |import\()['"]@tensorflow\/tfjs['"]/gm

/** Declares `Symbol.asyncDispose`, which the targets up to ES2025 lack. */
const DISPOSABLE = '/// <reference lib="esnext.disposable" />\n'

interface Module {
  readonly source: ts.SourceFile
  /** Statements and specifiers that stay. */
  readonly kept: Set<ts.Node>
}

/** `entries`: paths in `lib` without `.d.ts`. */
export function keepPublicTypes(lib: string, entries: readonly string[]): void {
  const modules = new Map<string, Module>()
  for (const name of readdirSync(lib, { recursive: true, encoding: 'utf8' })) {
    const path = join(lib, name)
    if (!name.endsWith('.d.ts')) continue
    modules.set(path, { source: ts.createSourceFile(path, readFileSync(path, 'utf8'), ts.ScriptTarget.Latest, true), kept: new Set() })
  }
  for (const entry of entries)
    for (const name of exportsOf(modules.get(join(lib, `${entry}.d.ts`))!.source)) keep(modules, join(lib, `${entry}.d.ts`), name)
  for (const [path, { source, kept }] of modules) {
    const text = source.statements.flatMap((statement) => shown(statement, kept)).join('\n')
    if (text === '') rmSync(path)
    else writeFileSync(path, `${text.includes('Symbol.asyncDispose') ? DISPOSABLE : ''}${text}\n`)
  }
}

/**
 * Declares TensorFlow.js as `any` for the package in the folder `out`. A project that links a clone would otherwise reach the clone's own
 * TensorFlow.js, whose types do not check without `skipLibCheck`. npm never packs the declaration, so an installed package uses the project's types.
 */
export function hideTensorflowTypes(out: string): void {
  const folder = join(out, 'node_modules/@types/tensorflow__tfjs')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{ "types": "index.d.ts" }\n')
  writeFileSync(join(folder, 'index.d.ts'), 'declare const tf: any\nexport = tf\n')
}

function exportsOf(source: ts.SourceFile): readonly string[] {
  return source.statements.flatMap((statement) => {
    if (ts.isExportDeclaration(statement)) return specifiers(statement).map(({ name }) => name.text)
    return isExported(statement) ? namesOf(statement) : []
  })
}

/** Keeps what is called `name` at the top of the module, and what that needs. */
function keep(modules: ReadonlyMap<string, Module>, path: string, name: string): void {
  const module = modules.get(path)
  if (module === undefined) return
  for (const statement of module.source.statements) {
    for (const specifier of specifiers(statement)) {
      if (specifier.name.text !== name || module.kept.has(specifier)) continue
      module.kept.add(specifier).add(statement)
      const original = (specifier.propertyName ?? specifier.name).text
      const from = fromOf(statement)
      if (from === null) keep(modules, path, original)
      else keep(modules, target(path, from), original)
    }
    if (!namesOf(statement).includes(name) || module.kept.has(statement)) continue
    module.kept.add(statement)
    keepNamed(modules, path, statement)
  }
}

function keepNamed(modules: ReadonlyMap<string, Module>, path: string, node: ts.Node): void {
  if (ts.isIdentifier(node)) keep(modules, path, node.text)
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument) && ts.isStringLiteral(node.argument.literal)) {
    const qualifier = node.qualifier?.getText().split('.')[0]
    if (qualifier !== undefined) keep(modules, target(path, node.argument.literal.text), qualifier)
  }
  ts.forEachChild(node, (child) => keepNamed(modules, path, child))
}

function target(path: string, specifier: string): string {
  return resolve(dirname(path), specifier.replace(/\.ts$/, '.d.ts'))
}

function specifiers(statement: ts.Statement): readonly (ts.ImportSpecifier | ts.ExportSpecifier)[] {
  const named = ts.isImportDeclaration(statement)
    ? statement.importClause?.namedBindings
    : ts.isExportDeclaration(statement)
      ? statement.exportClause
      : undefined
  return named !== undefined && (ts.isNamedImports(named) || ts.isNamedExports(named)) ? [...named.elements] : []
}

function fromOf(statement: ts.Statement): string | null {
  const from = ts.isImportDeclaration(statement) || ts.isExportDeclaration(statement) ? statement.moduleSpecifier : undefined
  return from !== undefined && ts.isStringLiteral(from) ? from.text : null
}

/** What a declaration declares. */
function namesOf(statement: ts.Statement): readonly string[] {
  if (ts.isVariableStatement(statement)) return statement.declarationList.declarations.map(({ name }) => name.getText())
  const { name } = statement as unknown as { readonly name?: ts.Node }
  return name !== undefined && ts.isIdentifier(name) ? [name.text] : []
}

function isExported(statement: ts.Statement): boolean {
  return ts.canHaveModifiers(statement) && (ts.getModifiers(statement) ?? []).some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword)
}

/** Its text without the specifiers that go; nothing where all of it goes. */
function shown(statement: ts.Statement, kept: ReadonlySet<ts.Node>): readonly string[] {
  if (!kept.has(statement)) return []
  const all = specifiers(statement)
  let text = statement.getFullText().trim()
  if (all.length > 0) {
    const names = all.filter((specifier) => kept.has(specifier)).map((specifier) => specifier.getText())
    text = text.replace(/\{[^}]*\}/, `{ ${names.join(', ')} }`)
  }
  return [text.replace(OPTIONAL, '// @ts-ignore\n$&')]
}

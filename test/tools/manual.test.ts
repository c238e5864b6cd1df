/** The README and docs/: their links lead somewhere, they list every warning, describe the present, and use the field's words. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { test } from 'node:test'
import moved from '../../scripts/site/moved.json' with { type: 'json' }
import { movedTo } from '../../scripts/site/redirects.ts'

const root = join(import.meta.dirname, '../..')
const read = (path: string) => readFileSync(join(root, path), 'utf8')
const filesUnder = (folder: string, ending: string) =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith(ending))
    .map((path) => join(folder, path))
const pagesUnder = (folder: string) => filesUnder(folder, '.md')

const MANUAL = ['README.md', ...pagesUnder('docs')]
const PAGES = [...MANUAL, ...['.github', 'scripts/bench', 'scripts/chaos', 'scripts/deploy', 'src'].flatMap(pagesUnder)]

/** Phrases that have no other sense here, each with the field's term. */
const DIALECT: readonly (readonly [RegExp, string])[] = [
  [/replay memor(y|ies)/, 'replay buffer'],
  [/(with|without|network|have) a memory(?! limit)/, 'a recurrent layer (GRU)'],
  [/pictures?(?!\/)/, 'image observation'],
  [/choices/, 'discrete actions'],
  [/collect(s|ed|ing)? together/, 'shared replay'],
  [/found(ers?|ed|ing|s)|found (a|the) run/, 'create a run, its creator'],
  [/donors?/, 'source peer'],
  [/strangers?/, 'untrusted peer'],
  [/(return|threshold) (is )?held/, 'the threshold is reached and sustained'],
  [/of (one's|your) own/, 'custom'],
  [/slow lines?/, 'slow connection'],
  [/(leaves?|left) with (exit code )?\d+/, 'exits with code'],
  [/(go|goes|going|went) on/, 'resume, continue'],
  [/tells?|told/, 'report'],
  [/anew/, 'again'],
  [/likeliest/, 'greedy'],
  [/processor time/, 'CPU time'],
]

const withoutBlocks = (text: string) => text.replace(/^```.*?^```/gms, '')
/** Released flags, fields and codes keep their names, and stand in backticks. */
const prose = (text: string) => withoutBlocks(text).replace(/`[^`\n]*`/g, '')

function dialectIn(text: string): string[] {
  return DIALECT.flatMap(([phrase, term]) =>
    [...prose(text).matchAll(new RegExp(`\\b(?:${phrase.source})\\b`, 'gi'))].map(([found]) => `"${found}": write "${term}"`),
  )
}

/** As GitHub makes them. */
function anchorsOf(text: string): string[] {
  return [...withoutBlocks(text).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )
}

function brokenLinks(page: string, text: string): string[] {
  const links = [...prose(text).matchAll(/\]\(([^)\s]+)\)|src="([^"]+)"/g)].map(([, link, image]) => link ?? image ?? '')
  return links.filter((link) => {
    if (/^https?:/.test(link)) return false
    const [path, anchor] = link.split('#')
    const target = path ? join(dirname(page), path) : page
    return !existsSync(join(root, target)) || (anchor !== undefined && !anchorsOf(read(target)).includes(anchor))
  })
}

const inPages = (pages: readonly string[], faults: (page: string, text: string) => string[]) =>
  pages.flatMap((page) => faults(page, read(page)).map((fault) => `${page}: ${fault}`))

test('the manual uses the words of the field', () => {
  assert.deepEqual(dialectIn('The Founder fills a replay memory; see `far_donor`.'), [
    '"replay memory": write "replay buffer"',
    '"Founder": write "create a run, its creator"',
  ])
  assert.deepEqual(
    inPages(PAGES, (_, text) => dialectIn(text)),
    [],
  )
})

test('every link leads to a file, and to a heading in it', () => {
  assert.deepEqual(brokenLinks('README.md', '[a](#limits) [b](docs/none.md) [c](docs/python.md#none)'), [
    'docs/none.md',
    'docs/python.md#none',
  ])
  assert.deepEqual(inPages(PAGES, brokenLinks), [])
})

test('a link to a merged page or a moved section leads to its subject on the site', () => {
  const links = Object.values(moved).map((place) => `[a](${place.replace(/#|$/, '.md$&')})`)
  assert.deepEqual(brokenLinks('docs/README.md', links.join(' ')), [])
  assert.equal(movedTo(moved, 'averaging.html', '#codecs'), 'snapshots.html#codecs')
  assert.equal(movedTo(moved, 'flags.html', '#partners'), 'snapshots.html#partners')
  assert.equal(movedTo(moved, 'flags.html', ''), null)
  assert.equal(movedTo(moved, 'gradients.html', '#faults'), 'swarms.html#groups')
  assert.equal(movedTo(moved, 'glossary.html', ''), 'index.html#glossary')
  assert.equal(movedTo(moved, 'swarms.html', '#groups'), null)
})

test('the sources name only pages that exist', () => {
  const named = filesUnder('src', '.ts').flatMap((file) => read(file).match(/\bdocs\/[\w/-]+\.md/g) ?? [])
  assert.ok(named.length > 5)
  assert.deepEqual(
    named.filter((page) => !existsSync(join(root, page))),
    [],
  )
})

test('the index links every page', () => {
  assert.deepEqual(
    pagesUnder('docs').filter((page) => !read('docs/README.md').includes(`](${relative('docs', page)})`)),
    ['docs/README.md'],
  )
})

/** Grapevine's versions begin with 0. Four numbers are an address. */
const versionsIn = (text: string) => text.match(/(?<![\d.])0\.\d+\.\d+(?!\.?\d)/g) ?? []

test('only the page on upgrading names a version of Grapevine', () => {
  assert.deepEqual(versionsIn('In 0.8.0, and until v0.10.0. Listen on 0.0.0.0:4001 or 10.0.0.1, with 0.4..0.9.'), ['0.8.0', '0.10.0'])
  const pages = MANUAL.filter((page) => page !== join('docs', 'upgrading.md'))
  assert.deepEqual(
    inPages(pages, (_, text) => versionsIn(text)),
    [],
  )
})

test('every source file and folder that the maps of the sources name exists', () => {
  const folders = readdirSync(join(root, 'src')).join('|')
  const paths = [
    ...['src/README.md', 'src/wire/README.md']
      .map(read)
      .join('\n')
      .matchAll(new RegExp(`\`(?:src/)?((?:${folders})/[\\w./-]+)\``, 'g')),
  ]
  assert.ok(paths.length > 40)
  assert.deepEqual(
    paths.map(([, path = '']) => path).filter((path) => !existsSync(join(root, 'src', path))),
    [],
  )
})

/** The ways in which the source gives a warning its code. */
const WARNING_CODES = [
  /event: 'warning',\s+code: ('\w+'|[A-Z_]+)/g,
  /\b(?:warn|warnOnce|applyFinding)\(\s*('\w+'|[A-Z_]+),/g,
  /emitWarning\(.*code: ('\w+')/g,
  /interface \w*Warning \{\s+readonly code: ('.*')/g,
]

function warningCodesIn(source: string): string[] {
  const spelled = WARNING_CODES.flatMap((pattern) => [...source.matchAll(pattern)].flatMap(([, codes = '']) => codes.split(' | ')))
  const resolved = (name: string) => new RegExp(`const ${name} = '(\\w+)'`).exec(source)?.[1] ?? name
  return spelled.map((code) => (code.startsWith("'") ? code.slice(1, -1) : resolved(code)))
}

test('troubleshooting has one row for every warning code of the source, and for no other', () => {
  const source = filesUnder('src', '.ts').map(read).join('\n')
  // Reports build these two from the state of a host.
  const codes = new Set([...warningCodesIn(source), 'host_failed', 'host_disconnected'])
  const listed = [...read('docs/troubleshooting.md').matchAll(/^\| `(.*?)` \|/gm)].flatMap(([, cell = '']) => cell.split('`, `'))
  assert.deepEqual(listed.sort(), [...codes].sort())
})

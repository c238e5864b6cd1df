/** Gathers the site's pages: the README, and every file that it leads to by links. */
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, extname, join } from 'node:path'

const IMAGE = /\.(svg|png|gif)$/
/** The path of a relative link, without its anchor. */
const LINK = /(?<=\]\(|<img src=")(?!https?:)[\w./-]+(?=[#)"])/g

/** Copies the pages from `root` to the same paths below `into`. A linked source file or folder gets a page that shows its contents. */
export function gatherPages(root: string, into: string): void {
  const paths = new Set(['README.md'])
  for (const path of paths) {
    const target = join(into, pageOf(path))
    mkdirSync(dirname(target), { recursive: true })
    if (IMAGE.test(path)) cpSync(join(root, path), target)
    else if (!path.endsWith('.md')) writeFileSync(target, sourcePage(root, path))
    else {
      const text = readFileSync(join(root, path), 'utf8')
      for (const [link] of text.matchAll(LINK)) paths.add(join(dirname(path), link))
      writeFileSync(target, text.replace(LINK, pageOf))
    }
  }
}

/** MkDocs leaves out folders whose name begins with a dot. */
function pageOf(path: string): string {
  return (IMAGE.test(path) || path.endsWith('.md') ? path : `${path}.md`).replace('.github', 'github')
}

function sourcePage(root: string, path: string): string {
  const source = join(root, path)
  const contents = statSync(source).isDirectory() ? readdirSync(source).join('\n') : readFileSync(source, 'utf8')
  return ['---', 'search: { exclude: true }', '---', `# ${path}`, '', `~~~~${extname(path).slice(1)}`, contents, '~~~~', ''].join('\n')
}

/** MkDocs's `nav`, with a section for each row of the table in the manual's index. */
export function navigationOf(index: string): Record<string, string[]>[] {
  const rows = index.matchAll(/^\| (\w)(.*?) \| (\[.*)/gm)
  return [...rows].map(([, first = '', rest, links = '']) => ({
    [first.toUpperCase() + rest]: links.match(LINK)!.map((link) => pageOf(join('docs', link))),
  }))
}

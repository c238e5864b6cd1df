/**
 * Keeps links to merged pages and moved sections working on the site. moved.json maps a former page of the manual, with or without a
 * heading's anchor, to the place that has its subject now. Neither side has a file's ending.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import moved from './moved.json' with { type: 'json' }

export const REDIRECT_SCRIPT = 'redirects.js'

/** The address in the folder `docs` to which a browser goes from the file `name` with `hash`, or null. This function runs in the page. */
export function movedTo(places: Readonly<Record<string, string>>, name: string, hash: string): string | null {
  const page = name.replace(/\.html$/, '')
  const [target, anchor] = (places[page + hash] ?? places[page])?.split('#') ?? []
  if (target === undefined) return null
  return `${target === 'README' ? 'index' : target}.html${anchor === undefined ? '' : `#${anchor}`}`
}

/** Writes the script that every page loads, and a stub for each page that is gone. `pages` is the folder that MkDocs reads. */
export function writeRedirects(pages: string): void {
  const script = `{
  const [folder, name] = location.pathname.split('/').slice(-2)
  const address = folder === 'docs' && (${movedTo})(${JSON.stringify(moved)}, name, location.hash)
  if (address) location.replace(address)
}
`
  writeFileSync(join(pages, REDIRECT_SCRIPT), script)
  for (const page of Object.keys(moved)) {
    if (page.includes('#') || existsSync(join(pages, 'docs', `${page}.md`))) continue
    const link = `<a href="${movedTo(moved, page, '')}">This page has moved.</a>`
    writeFileSync(
      join(pages, 'docs', `${page}.html`),
      `<!doctype html><title>Moved</title>${link}<script src="../${REDIRECT_SCRIPT}"></script>\n`,
    )
  }
}

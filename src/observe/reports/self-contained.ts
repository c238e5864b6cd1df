/**
 * Builds a self-contained HTML page, which holds its styles, scripts and data and loads nothing. Pure functions only. Untrusted text must
 * go through `escaped`, or into `data`, which the script reads as JSON and shows as text.
 */
import { withVisibleControls } from '../../util/control-characters.ts'

/** The contents of the files that a page embeds, in order. */
export interface PageParts {
  readonly styles: readonly string[]
  readonly scripts: readonly string[]
}

export interface PageContent {
  readonly title: string
  /** The generator tag, which identifies the kind of page. A newer page of the same kind may overwrite the file. */
  readonly generator: string
  /** The body's HTML. */
  readonly body: string
  /** JSON data for the page's script. */
  readonly data: unknown
}

export function selfContainedPage({ title, generator, body, data }: PageContent, parts: PageParts): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="generator" content="${escaped(generator)}">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:">
<title>${escaped(title)}</title>
<style>${parts.styles.join('\n')}</style>
</head>
<body>
${body}
<script type="application/json" id="data">${withVisibleControls(JSON.stringify(data)).replaceAll('<', '\\u003c')}</script>
${parts.scripts.map((script) => `<script>${script}</script>`).join('\n')}
</body>
</html>
`
}

/** Renders the headline figures at the top of a page from pairs of name and value. */
export function tileList(tiles: readonly (readonly [string, string])[]): string {
  return `<dl class="tiles">${tiles.map(([name, value]) => `<div><dt>${escaped(name)}</dt><dd>${escaped(value)}</dd></div>`).join('')}</dl>`
}

export function escaped(text: string): string {
  return withVisibleControls(text)
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;')
    .replaceAll("'", '&#39;')
}

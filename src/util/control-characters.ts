/**
 * Keeps the control characters in a user's or a peer's text away from terminals and markup. It is applied where text is written, so the
 * code that composes a message need not know where its parts came from.
 */

/** Matches C0 except the line feed and the tab, DEL, C1, and the two code points that XML forbids besides. */
const CONTROL = /[^\P{Cc}\n\t]|[\ufffe\uffff]/gu

/**
 * Writes each control character as an escape such as `\u001b`, and CRLF as a line feed. JSON has the same escapes, so a JSON text keeps its
 * value.
 */
export function withVisibleControls(text: string): string {
  return text.replaceAll('\r\n', '\n').replace(CONTROL, (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

const COLOURS = { good: 32, bad: 33, dim: 2 }

/** How a text is drawn on a terminal. This travels beside the text, so that no text can imitate it. */
export interface Look {
  /** What is erased first: a number of lines that ends with the cursor's line, or the whole screen. */
  readonly erase?: number | 'screen'
  readonly colour?: keyof typeof COLOURS | undefined
}

/** The characters to send to a terminal or a log. The only escape sequences among them are those of `look`. */
export function drawn(text: string, { erase = 0, colour }: Look = {}): string {
  const visible = withVisibleControls(text)
  const erased = erase === 'screen' ? '\u001b[H\u001b[J' : erase === 0 ? '' : `\r\u001b[2K${'\u001b[1A\u001b[2K'.repeat(erase - 1)}`
  if (colour === undefined) return erased + visible
  const line = visible.replace(/\n$/, '')
  return `${erased}\u001b[${COLOURS[colour]}m${line}\u001b[0m${visible.slice(line.length)}`
}

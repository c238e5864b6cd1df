/**
 * The one reader of text that a person wrote: settings, scenarios, graphs, allow-lists and keys. It takes a pipe as well as a file, what Windows and spreadsheets save (UTF-8 and
 * UTF-16, with or without a byte-order mark, any line ends), and refuses what only a guess could read, with the reason to follow "Cannot read ...: ".
 */
import { isUtf8 } from 'node:buffer'
import { readBounded } from './bounded-file.ts'
import { MAX_TEXT_FILE_BYTES } from './limits.ts'

/** Of at most MAX_TEXT_FILE_BYTES. Lines end with \n. An empty file is refused unless it `mayBeEmpty`. */
export async function readTextFile(path: string, { mayBeEmpty = false } = {}): Promise<string> {
  const text = decodeText(await readBounded(path, MAX_TEXT_FILE_BYTES))
  if (!mayBeEmpty && text.trim() === '') throw new Error('it is empty')
  return text
}

function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes)
  const text = new TextDecoder(encoding).decode(bytes)
  if (encoding === 'utf-8' && !isUtf8(bytes)) {
    const line = text.slice(0, text.indexOf('\uFFFD')).split(/\r\n?|\n/).length
    throw new Error(`line ${line} has letters that are not UTF-8, as older Windows programs save them; save the file as UTF-8`)
  }
  // Text that was copied from a page has no-break spaces, which YAML takes for letters.
  return unfenced(text.replace(/\r\n?/g, '\n').replaceAll('\u00a0', ' '))
}

/** What was copied with the marks around it that chats and pages in Markdown put around code. */
function unfenced(text: string): string {
  // Lines keep their numbers.
  return text.replace(/^(\s*)```.*\n([\s\S]*?)\n```\s*$/, '$1\n$2\n')
}

/** The first character of YAML is ASCII or the mark, which tells (YAML 1.2, section 5.2). */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : 'utf-8'
}

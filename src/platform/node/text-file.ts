/**
 * The only reader of user-written text files: settings, scenarios, graphs, allow-lists and keys. It reads pipes and files in UTF-8 or
 * UTF-16, with or without a byte-order mark and with any line endings, as Windows and spreadsheets save them. Other encodings are refused
 * instead of guessed. Error messages are meant to follow "Cannot read ...: ".
 */
import { isUtf8 } from 'node:buffer'
import { readBounded } from './bounded-file.ts'
import { MAX_TEXT_FILE_BYTES } from './limits.ts'

/** Reads at most MAX_TEXT_FILE_BYTES, and converts line endings to \n. An empty file is refused unless `mayBeEmpty` is set. */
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
  // Text copied from a web page may contain no-break spaces, which YAML does not treat as whitespace.
  return unfenced(text.replace(/\r\n?/g, '\n').replaceAll('\u00a0', ' '))
}

/** Removes a Markdown code fence around the whole text, as copied from a chat or a web page. */
function unfenced(text: string): string {
  // Line numbers are preserved.
  return text.replace(/^(\s*)```.*\n([\s\S]*?)\n```\s*$/, '$1\n$2\n')
}

/**
 * Detects the encoding from the first two bytes. A YAML file begins with an ASCII character or a byte-order mark (YAML 1.2, section 5.2).
 */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : 'utf-8'
}

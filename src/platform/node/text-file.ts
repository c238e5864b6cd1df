/**
 * The only reader of user-written text files: settings, scenarios, graphs, allow-lists and keys. It reads pipes and files with any line
 * endings, in UTF-8, or in UTF-16 if a byte-order mark says so. Error messages are meant to follow "Cannot read ...: ".
 */
import { isUtf8 } from 'node:buffer'
import { readBounded } from './bounded-file.ts'
import { MAX_TEXT_FILE_BYTES } from './limits.ts'

/** Reads at most MAX_TEXT_FILE_BYTES, and converts line endings to \n. An empty file is refused unless `mayBeEmpty` is set. */
export async function readTextFile(path: string, { mayBeEmpty = false } = {}): Promise<string> {
  const [bytes, { getBOMEncoding }] = await Promise.all([readBounded(path, MAX_TEXT_FILE_BYTES), import('@exodus/bytes/encoding-lite.js')])
  const encoding = getBOMEncoding(bytes) ?? 'utf-8'
  const text = new TextDecoder(encoding).decode(bytes).replace(/\r\n?/g, '\n')
  // UTF-16 without a mark may be valid UTF-8, but its first letter has a zero byte.
  if (encoding === 'utf-8' && (!isUtf8(bytes) || bytes.subarray(0, 2).includes(0))) {
    const line = text.slice(0, text.search(/[\0\uFFFD]/)).split('\n').length
    throw new Error(`line ${line} has letters that are not UTF-8, as some Windows programs save them; save the file as UTF-8`)
  }
  // Text copied from a web page may contain no-break spaces, which YAML does not treat as whitespace.
  const plain = unfenced(text.replaceAll('\u00a0', ' '))
  if (!mayBeEmpty && plain.trim() === '') throw new Error('it is empty')
  return plain
}

/** Removes a Markdown code fence around the whole text, as copied from a chat or a web page. */
function unfenced(text: string): string {
  // Line numbers are preserved.
  return text.replace(/^(\s*)```.*\n([\s\S]*?)\n```\s*$/, '$1\n$2\n')
}

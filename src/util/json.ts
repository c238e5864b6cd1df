/** The value of JSON from a file, a process or a peer. Undefined if the text is absent or malformed. Bytes are read as UTF-8. */
export function parsedJson(text: string | Uint8Array | null): unknown {
  try {
    return JSON.parse(typeof text === 'string' ? text : new TextDecoder().decode(text ?? undefined))
  } catch {
    return undefined
  }
}

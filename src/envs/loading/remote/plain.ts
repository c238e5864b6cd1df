/** Prepares what an environment returned for a message to another thread. */

/**
 * Returns a copy of `value` with only the data that can be sent. An `info` may hold any object, such as a browser's page, so only its plain
 * data is kept. Functions and cycles are left out everywhere. A view of a larger buffer, such as WebAssembly's memory, is copied, so that
 * the rest of that buffer is not sent.
 */
export function plain(value: unknown, ancestors: object[] = [], isInInfo = false): unknown {
  if (typeof value !== 'object' || value === null) return typeof value === 'function' || typeof value === 'symbol' ? undefined : value
  if (ArrayBuffer.isView(value)) return value instanceof DataView ? undefined : withOwnBuffer(value)
  if (ancestors.includes(value)) return undefined
  ancestors.push(value)
  const inner = (one: unknown, name?: string): unknown =>
    isInInfo && !isData(one) ? undefined : plain(one, ancestors, isInInfo || name === 'info')
  const copy = Array.isArray(value)
    ? value.map((one) => (typeof one === 'number' ? one : inner(one)))
    : Object.fromEntries(Object.entries(value).map(([name, one]) => [name, inner(one, name)]))
  ancestors.pop()
  return copy
}

function withOwnBuffer(view: ArrayBufferView): ArrayBufferView {
  if (view.byteLength === view.buffer.byteLength && view.buffer instanceof ArrayBuffer) return view
  // Use the typed arrays' `slice`, because the `slice` of a Node Buffer would not copy.
  return Uint8Array.prototype.slice.call(view)
}

function isData(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || ArrayBuffer.isView(value)) return true
  return Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null
}

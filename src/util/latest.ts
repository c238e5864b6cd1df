/** Maps that keep only their most recently set keys. */

/** Sets `key` as the newest entry of `map`, and deletes the oldest entries beyond `most`. */
export function setLatest<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, most: number): void {
  map.delete(key)
  map.set(key, value)
  for (const oldest of map.keys()) {
    if (map.size <= most) return
    map.delete(oldest)
  }
}

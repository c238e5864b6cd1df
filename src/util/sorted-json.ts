/**
 * JSON with every object's keys sorted, so that equal values give equal text. This is needed because a manifest does not preserve the key
 * order that a user wrote.
 */
export function sortedJson(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) => {
    if (one === null || typeof one !== 'object' || Array.isArray(one)) return one
    return Object.fromEntries(Object.entries(one).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}

/** JSON with the keys of every object in one order, so that equal values give equal text. A manifest does not keep the order that a user wrote. */
export function sortedJson(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) => {
    if (one === null || typeof one !== 'object' || Array.isArray(one)) return one
    return Object.fromEntries(Object.entries(one).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}

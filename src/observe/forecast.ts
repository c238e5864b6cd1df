/** What another machine would bring to peers that collect rollouts together. */

/** Below it nobody would notice the other machine. */
export const LEAST_GAIN = 1.1

const ORDINALS = ['a second', 'a third', 'a fourth', 'a fifth', 'a sixth', 'a seventh', 'an eighth']

/**
 * How many times sooner one peer more would learn the same, were it as fast as the others: each of `peers` spends the share `collecting` of its time
 * on an equal part of the steps, and the rest on updates, which every peer makes.
 */
export function timesSooner(collecting: number, peers: number): number {
  return 1 / ((collecting * peers) / (peers + 1) + 1 - collecting)
}

/** What one peer more does. */
export function forecastText(collecting: number, peers: number): string {
  const times = timesSooner(collecting, peers)
  const machine = `${ORDINALS[peers - 1] ?? 'another'} machine`
  if (times >= LEAST_GAIN) return `${machine}: about ${times.toFixed(1)} times sooner`
  return `${machine} would help little: ${collecting < 0.5 ? 'updates take most of the time' : 'there are many already'}`
}

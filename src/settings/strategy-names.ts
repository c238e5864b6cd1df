/** The names of the averaging strategies that a run may use. They are implemented in peer/gossip/snapshots/strategies. */

const BUILT_IN = ['broadcast', 'pairwise', 'push-sum', 'server', 'none']
const names = [...BUILT_IN]

export function strategyNames(): readonly string[] {
  return names
}

export function addStrategyName(name: string): void {
  if (!names.includes(name)) names.push(name)
}

export function isCustomStrategy(name: string): boolean {
  return names.includes(name) && !BUILT_IN.includes(name)
}

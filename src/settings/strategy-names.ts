/** The names of the averaging strategies that a manifest may use. They are implemented in peer/averaging/strategies. */

const names = ['broadcast', 'pairwise', 'push-sum', 'server', 'none']

export function strategyNames(): readonly string[] {
  return names
}

export function addStrategyName(name: string): void {
  if (!names.includes(name)) names.push(name)
}

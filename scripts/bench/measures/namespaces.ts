/** Two network namespaces at the ends of one veth pair. Needs root. */
import { execFileSync } from 'node:child_process'

/** For a run's creator in one of them. */
export const LISTEN = { listen: '/ip4/0.0.0.0/tcp/0' }

export interface Namespaces {
  /** What a command begins with to run in the first or the second. */
  prefix(index: number): string[]
  setLink(state: 'up' | 'down'): void
}

export async function withNamespaces<T>(use: (namespaces: Namespaces) => Promise<T>): Promise<T> {
  const ip = (words: string) => execFileSync('ip', words.split(' '))
  const names = [0, 1].map((i) => `grapevine-${process.pid}-${i}`)
  for (const name of names) ip(`netns add ${name}`)
  try {
    ip(`-n ${names[0]} link add wire type veth peer name wire netns ${names[1]}`)
    for (const [i, name] of names.entries())
      for (const command of [`address add 10.77.0.${i + 1}/24 dev wire`, 'link set wire up', 'link set lo up']) ip(`-n ${name} ${command}`)
    return await use({
      prefix: (index) => ['ip', 'netns', 'exec', names[index]!],
      setLink: (state) => ip(`-n ${names[1]} link set wire ${state}`),
    })
  } finally {
    for (const name of names) ip(`netns delete ${name}`)
  }
}

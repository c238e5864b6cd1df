/** Network namespaces: two at the ends of one veth pair, or several on a bridge or behind slow links. Needs root. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

const ip = (words: string) => execFileSync('ip', words.split(' '))

/** For a run's creator in one of them. */
export const LISTEN = { listen: '/ip4/0.0.0.0/tcp/0' }

interface Namespaces {
  /** What a command begins with to run in the first or the second. */
  prefix(index: number): string[]
  setLink(state: 'up' | 'down'): void
}

export async function withNamespaces<T>(use: (namespaces: Namespaces) => Promise<T>): Promise<T> {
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

/** `use` gets what a command begins with to run in each of `count` namespaces on one bridge. */
export async function withBridge<T>(count: number, use: (prefixes: string[][]) => Promise<T>): Promise<T> {
  const [hub, ...names] = Array.from({ length: count + 1 }, (_, i) => `grapevine-${process.pid}-${i}`)
  for (const name of [hub, ...names]) ip(`netns add ${name}`)
  try {
    ip(`-n ${hub} link add hub up type bridge`)
    for (const [i, name] of names.entries()) {
      ip(`-n ${hub} link add port${i} up master hub type veth peer name wire netns ${name}`)
      for (const command of [`address add 10.77.0.${i + 1}/24 dev wire`, 'link set wire up', 'link set lo up']) ip(`-n ${name} ${command}`)
    }
    return await use(names.map((name) => ['ip', 'netns', 'exec', name]))
  } finally {
    for (const name of [hub, ...names]) ip(`netns delete ${name}`)
  }
}

export interface SlowLink {
  /** One way. */
  readonly delayMs: number
  /** What each namespace can send in a second. */
  readonly megabits: number
}

/** `use` gets what a command begins with to run in each of `count` namespaces. Needs python3. */
export async function withSlowLinks<T>(
  count: number,
  { delayMs, megabits }: SlowLink,
  use: (prefixes: string[][]) => Promise<T>,
): Promise<T> {
  const names = Array.from({ length: count }, (_, i) => `grapevine-${process.pid}-${i}`)
  for (const name of names) ip(`netns add ${name}`)
  const words = ['netns', 'exec', names[0], 'python3', join(import.meta.dirname, 'slow_links.py'), count, delayMs, megabits]
  const router = spawn('ip', words.map(String), { stdio: ['pipe', 'pipe', 'inherit'] })
  try {
    await once(router.stdout, 'readable')
    for (const [i, name] of names.entries()) {
      ip(`-n ${names[0]} link set wire${i} netns ${name}`)
      for (const command of [`address add 10.77.0.${i + 1}/24 dev wire${i}`, `link set wire${i} up`, 'link set lo up'])
        ip(`-n ${name} ${command}`)
    }
    return await use(names.map((name) => ['ip', 'netns', 'exec', name]))
  } finally {
    router.kill()
    for (const name of names) ip(`netns delete ${name}`)
  }
}

/** Network namespaces on a bridge. Needs root. */
import { execFileSync } from 'node:child_process'

const ip = (words: string) => execFileSync('ip', words.split(' '))

interface Links {
  /** The most that each namespace sends in a second. */
  readonly megabits?: number
  /** Whether the others reach only the first namespace. */
  readonly isStar?: boolean
}

/** `use` gets what a command begins with to run in each of `count` namespaces on one bridge. */
export async function withBridge<T>(
  count: number,
  use: (prefixes: string[][]) => Promise<T>,
  { megabits, isStar }: Links = {},
): Promise<T> {
  const [hub, ...names] = Array.from({ length: count + 1 }, (_, i) => `grapevine-${process.pid}-${i}`)
  for (const name of [hub, ...names]) ip(`netns add ${name}`)
  try {
    ip(`-n ${hub} link add hub up type bridge`)
    for (const [i, name] of names.entries()) {
      ip(`-n ${hub} link add port${i} up master hub type veth peer name wire netns ${name}`)
      for (const command of [`address add 10.77.0.${i + 1}/24 dev wire`, 'link set wire up', 'link set lo up']) ip(`-n ${name} ${command}`)
      if (isStar && i > 0) ip(`-n ${hub} link set port${i} type bridge_slave isolated on`)
      if (megabits) ip(`netns exec ${name} tc qdisc add dev wire root tbf rate ${megabits}mbit burst 16kb latency 200ms`)
    }
    return await use(names.map((name) => ['ip', 'netns', 'exec', name]))
  } finally {
    for (const name of [hub, ...names]) ip(`netns delete ${name}`)
  }
}

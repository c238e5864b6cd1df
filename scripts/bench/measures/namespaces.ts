/** Network namespaces on a bridge. Needs root. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

const ip = (words: string) => execFileSync('ip', words.split(' '))

/** The delay line is a Python program that handles each packet, so its packets are large. */
const DELAYED_MTU = 16_000

interface Links {
  /** The most that each namespace sends in a second. */
  readonly megabits?: number
  /** Whether the others reach only the first namespace. It does not go with `roundTripMs`. */
  readonly isStar?: boolean
  readonly roundTripMs?: number | undefined
}

/** `use` gets what a command begins with to run in each of `count` namespaces on one bridge. */
export async function withBridge<T>(
  count: number,
  use: (prefixes: string[][]) => Promise<T>,
  { megabits, isStar, roundTripMs }: Links = {},
): Promise<T> {
  const [hub, ...names] = Array.from({ length: count + 1 }, (_, i) => `grapevine-${process.pid}-${i}`)
  for (const name of [hub, ...names]) ip(`netns add ${name}`)
  const line = roundTripMs ? delayLine(hub!, count, roundTripMs / 2) : null
  try {
    if (line === null) ip(`-n ${hub} link add hub up type bridge`)
    else await line.ready
    for (const [i, name] of names.entries()) {
      if (line === null) ip(`-n ${hub} link add port${i} up master hub type veth peer name wire netns ${name}`)
      else ip(`-n ${hub} link set port${i} netns ${name} name wire mtu ${DELAYED_MTU}`)
      for (const command of [`address add 10.77.0.${i + 1}/24 dev wire`, 'link set wire up', 'link set lo up']) ip(`-n ${name} ${command}`)
      if (isStar && i > 0) ip(`-n ${hub} link set port${i} type bridge_slave isolated on`)
      if (megabits) ip(`netns exec ${name} tc qdisc add dev wire root tbf rate ${megabits}mbit burst 16kb latency 200ms`)
    }
    return await use(names.map((name) => ['ip', 'netns', 'exec', name]))
  } finally {
    await line?.close()
    for (const name of [hub, ...names]) ip(`netns delete ${name}`)
  }
}

function delayLine(hub: string, count: number, delayMs: number): { ready: Promise<unknown>; close(): Promise<unknown> } {
  const words = ['netns', 'exec', hub, 'python3', join(import.meta.dirname, 'delay_line.py'), String(count), String(delayMs)]
  const child = spawn('ip', words, { stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  const failed = closed.then(() => Promise.reject(new Error('The delay line has ended; it needs python3 and /dev/net/tun.')))
  return {
    ready: Promise.race([once(child.stdout, 'data'), failed]),
    close() {
      child.stdin.end()
      return closed
    },
  }
}

/** Networks on loopback sockets for tests: deterministic identities, quiet logs, waiting on conditions. */
import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNetwork, type NetworkOptions } from '../../src/network/host.ts'
import type { Log } from '../../src/ports/log.ts'
import type { Network } from '../../src/ports/network.ts'
import type { VirtualClock } from '../../src/sim/clock.ts'
import { seededRandom } from '../../src/util/random.ts'
import { systemClock } from '../../src/util/system-clock.ts'

export const forever = new AbortController().signal

const MAX_WAIT_MS = 30_000
const POLL_MS = 2
/** The virtual time of one step of `advancing`. */
const STEP_MS = 250

export const quiet: Log = { debug() {}, info() {}, warn() {}, error() {} }

export function seed(number: number): Uint8Array {
  const bytes = new Uint8Array(32)
  new DataView(bytes.buffer).setUint32(0, number)
  return bytes
}

export function loopbackSwarm(number: number, options: Partial<NetworkOptions> = {}): Network {
  return createNetwork({
    identitySeed: seed(number),
    listen: ['/ip4/127.0.0.1/tcp/0'],
    announce: [],
    mdns: false,
    clock: systemClock,
    random: seededRandom('swarm', number),
    log: quiet,
    ...options,
  })
}

export async function until(done: () => boolean, what = 'it'): Promise<void> {
  const end = performance.now() + MAX_WAIT_MS
  while (!done()) {
    assert.ok(performance.now() < end, `${what} never happened`)
    await sleep(POLL_MS)
  }
}

/** A port of this machine at which nobody listens. */
export async function closedPort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  assert.ok(typeof address === 'object' && address !== null)
  await new Promise((resolve) => server.close(resolve))
  return address.port
}

/** Advances `clock` in small steps until `work` settles. Sockets get real time between the steps. */
export async function advancing<T>(clock: VirtualClock, work: Promise<T>): Promise<T> {
  const settled = Promise.allSettled([work])
  while (!(await Promise.race([settled, sleep(POLL_MS, false)]))) await clock.run(STEP_MS)
  return work
}

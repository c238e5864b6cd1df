/**
 * Real peers in this process join a swarm of daemons on loopback, several at once. One bootstrap address is dead. In a tenth of the joins,
 * the peer that is asked first is killed within 300 ms, so that some downloads lose their source. A join is timed from its first dial to its
 * first averaging step.
 */
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createPeer } from '../../src/index.ts'
import { quantile } from '../../src/sim/compare/groups.ts'
import { messageOf } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import type { Case } from './case.ts'
import type { Lab } from './lab.ts'

const JOINS = 1_000
const AT_ONCE = 8
/** A join that has not mixed by then has failed. */
const GIVEN_UP_MS = 60_000
const DEAD = '127.0.0.1:9'
/** Longer than any run of this bench: by itself a test's daemon ends after ten minutes. */
const FOUNDER_MINUTES = 240

export const JOIN_FAULTS: Case = {
  number: 39,
  title: `joins, ${AT_ONCE} at once, with a dead address and source peers that are killed`,
  run: joinMany,
}

async function joinMany(lab: Lab): Promise<void> {
  const joins = lab.times ?? JOINS
  const random = seededRandom('joins', lab.seed)
  const context = { after: (ending: () => unknown) => lab.after(ending) } as never
  const founder = TestDaemon.spawn(context, ['start', '--seed', '1', '--no-http', '--until', `minutes=${FOUNDER_MINUTES}`])
  const address = await addressOf(founder)
  const durations: number[] = []
  const failures: Record<string, number> = {}
  let sourcesKilled = 0
  const before = process.cpuUsage()
  const worker = async () => {
    while (lab.injected < joins) {
      lab.injected++
      const doomed = random.uniform() < 0.1
      try {
        const victim = doomed ? await throwaway(context, address) : null
        const first = victim === null ? [] : [await addressOf(victim)]
        if (victim !== null) {
          sourcesKilled++
          void sleep(300 * random.uniform()).then(() => victim.kill())
        }
        durations.push(await joinOnce([DEAD, ...first, address]))
      } catch (error) {
        const cause = `${doomed ? 'source killed: ' : ''}${messageOf(error)}`
        failures[cause] = (failures[cause] ?? 0) + 1
      }
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, worker))
  const { user, system } = process.cpuUsage(before)
  const percentile = (share: number) => Math.round(quantile(durations, share))
  lab.check('every join ends in an averaging step', durations.length === joins, { joined: durations.length, sourcesKilled, failures })
  lab.check('the time of a join (told)', true, {
    milliseconds: { p50: percentile(0.5), p95: percentile(0.95), p99: percentile(0.99), max: percentile(1) },
    // This CPU time includes a moment of training, and leaving.
    cpuMsPerJoin: Math.round((user + system) / 1_000 / joins),
  })
}

async function addressOf(daemon: TestDaemon): Promise<string> {
  return (await daemon.event('listening', GIVEN_UP_MS)).addresses[0]!
}

/** A peer of the swarm that will be killed. */
async function throwaway(context: never, address: string): Promise<TestDaemon> {
  const daemon = TestDaemon.spawn(context, ['join', address, '--no-http'])
  await daemon.event('mix', GIVEN_UP_MS)
  return daemon
}

/** Milliseconds from the first dial to the first mix. */
async function joinOnce(addresses: readonly string[]): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-join-'))
  const peer = createPeer({ join: addresses, 'data-dir': folder, 'no-http': true })
  const mixed = Promise.withResolvers<number>()
  peer.on((event) => event.event === 'mix' && mixed.resolve(performance.now()))
  const late = sleep(GIVEN_UP_MS, undefined, { ref: false }).then(() => Promise.reject(new Error(`no mix within ${GIVEN_UP_MS} ms`)))
  late.catch(() => undefined)
  const began = performance.now()
  try {
    await Promise.race([peer.start(), late])
    return (await Promise.race([mixed.promise, late])) - began
  } finally {
    await peer.stop()
    // Beside the others' joins, whose main thread this is.
    await rm(folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 })
  }
}

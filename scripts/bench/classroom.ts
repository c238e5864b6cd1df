/**
 * What a classroom's line carries: many browser tabs that learn with one daemon.
 *
 *   npm run bench -- classroom [--tabs 25] [--seconds 60]
 *
 * A daemon founds a run of CartPole with `start --browsers`. Beside it run that many peers with the settings of a tab, which listen nowhere and hear
 * each other through the daemon alone. Their rounds come as often as those of a tab that learns as fast as it can, but are of one update, so that one
 * machine bears them all. After WARM_UP_MS the bytes of their sockets are counted. Prints one JSON line: Mbit/s sent and received by the busiest tab
 * and by all together; the others that a tab knows, fewest of all tabs; rounds and mixes a second of the slowest tab. 25 tabs make 1.5 rounds a second
 * unless the machine is too busy, and then the line carries less than it would. Leaves with 1 when a tab sent and received more than MOST_OF_TAB
 * together, all more than MOST_OF_ALL, or a tab does not know all others.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { StepPace } from '../../src/learn/step-pace.ts'
import { createNetwork } from '../../src/network/host.ts'
import { joinRun } from '../../src/peer/joining/join.ts'
import { Peer } from '../../src/peer/peer.ts'
import type { PeerPorts } from '../../src/peer/run/run.ts'
import { tabPace, tabSettings } from '../../src/platform/browser/settings.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { inlineWorkers } from '../../src/platform/inline/workers.ts'
import { systemClock } from '../../src/platform/node/clock.ts'
import { systemRandom } from '../../src/platform/node/random.ts'
import { decodeInvitation, type Invitation } from '../../src/wire/invitation.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import { numberOf } from '../usage.ts'

/** Mbit/s. */
const MOST_OF_TAB = 2
const MOST_OF_ALL = 50

const START_MS = 60_000
/** All know each other by then, and the last ones have their weights. */
const WARM_UP_MS = 15_000
/** An update of CartPole's preset has 40 steps: six updates a second are more than there are rounds. */
const STEPS_PER_SECOND = 240
const JOIN_TRIES = 10
const NO_LOG = { debug() {}, info() {}, warn() {}, error() {} }

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({ args, options: { tabs: { type: 'string', default: '25' }, seconds: { type: 'string', default: '60' } } })
  const [count, seconds] = [numberOf(values, 'tabs'), numberOf(values, 'seconds')]
  const releases: (() => unknown)[] = []
  const context = { after: (release: () => unknown) => void releases.push(release) }
  try {
    const daemon = TestDaemon.spawn(context, ['start', '--browsers', '--period', '1'], { stepsPerSecond: STEPS_PER_SECOND })
    const { browsers } = await daemon.event('listening', START_MS)
    const invitation = decodeInvitation(`grapevine:${browsers!.split('#')[1]}`)
    const tabs: Tab[] = []
    for (let i = 0; i < count; i++) {
      const tab = await openTab(invitation)
      releases.push(tab.close)
      tabs.push(tab)
    }
    await sleep(WARM_UP_MS)
    const before = tabs.map((tab) => tab.look())
    const beganMs = performance.now()
    await sleep(1_000 * seconds)
    const tookSeconds = (performance.now() - beganMs) / 1_000
    const rates = tabs.map((tab, i) => {
      const [now, then] = [tab.look(), before[i]!]
      const perSecond = (of: 'sent' | 'received' | 'rounds' | 'mixes') => (now[of] - then[of]) / tookSeconds
      return {
        sent: megabits(perSecond('sent')),
        received: megabits(perSecond('received')),
        rounds: perSecond('rounds'),
        mixes: perSecond('mixes'),
      }
    })
    const busiest = rates.reduce((a, b) => (a.sent + a.received > b.sent + b.received ? a : b))
    const sum = (of: 'sent' | 'received') => rates.reduce((total, rate) => total + rate[of], 0)
    const all = { sent: sum('sent'), received: sum('received') }
    const slowest = (of: 'rounds' | 'mixes') => rounded(Math.min(...rates.map((rate) => rate[of])))
    const fewestPeers = Math.min(...tabs.map((tab) => tab.look().peers))
    const outcome = {
      tabs: count,
      seconds,
      tab: { sent: rounded(busiest.sent), received: rounded(busiest.received) },
      all: { sent: rounded(all.sent), received: rounded(all.received) },
      fewestPeers,
      slowest: { rounds: slowest('rounds'), mixes: slowest('mixes') },
    }
    console.log(JSON.stringify(outcome))
    const isOver = busiest.sent + busiest.received > MOST_OF_TAB || all.sent + all.received > MOST_OF_ALL
    if (isOver || fewestPeers < count) process.exitCode = 1
  } finally {
    for (const release of releases.reverse()) await release()
  }
}

interface Tab {
  /** So far: bytes, own rounds, and snapshots of others that were mixed. Now: others that are there. */
  readonly look: () => {
    readonly sent: number
    readonly received: number
    readonly rounds: number
    readonly mixes: number
    readonly peers: number
  }
  readonly close: () => Promise<void>
}

/** A peer as a browser tab makes one (src/platform/browser/peer.ts), in this process. */
async function openTab(invitation: Invitation): Promise<Tab> {
  const settings = tabSettings(invitation)
  const [clock, random] = [systemClock, systemRandom]
  const identitySeed = Uint8Array.from({ length: 32 }, () => random.uint32() & 255)
  const network = createNetwork({ identitySeed, listen: [], announce: [], mdns: false, clock, random, log: NO_LOG })
  const pace = { updateMs: 0, sliceUpdates: 1, steps: new StepPace(STEPS_PER_SECOND) }
  const ports: PeerPorts = { network, clock, random, log: NO_LOG, storage: new MemoryStorage(), workers: inlineWorkers(clock, pace) }
  const { signal } = new AbortController()
  await network.start(signal)
  const join = (tries: number): ReturnType<typeof joinRun> =>
    joinRun(invitation.addresses, settings, ports, signal, () => undefined).catch((error: unknown) => {
      // The machine may be busy with those that came before.
      if (tries === 1) throw error
      return join(tries - 1)
    })
  const { run, joined: adopted } = await join(JOIN_TRIES)
  const mixes = { count: 0 }
  const peer = new Peer(run, ports, {
    ...tabPace,
    incarnation: clock.unixSeconds(),
    knownAddresses: invitation.addresses,
    waitForPeers: 0,
    adopted,
    emit: (event) => {
      if (event.event === 'mix') mixes.count++
    },
  })
  await peer.start()
  return {
    look: () => {
      const { bytesOut, bytesIn } = network.counters()
      return { sent: bytesOut, received: bytesIn, rounds: peer.counters().rounds ?? 0, mixes: mixes.count, peers: peer.alive }
    },
    close: async () => {
      await peer.stop()
      await ports.workers.stop()
      await network.stop()
    },
  }
}

const megabits = (bytes: number) => (8 * bytes) / 1e6
const rounded = (value: number) => Number(value.toFixed(2))

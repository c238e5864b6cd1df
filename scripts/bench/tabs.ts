/**
 * Whether many browser tabs and a daemon stay one swarm on one machine, and what memory they take:
 *
 *   npm run bench -- tabs [--tabs 20] [--minutes 5]
 *
 * A daemon founds a run of CartPole, and one headless Chromium opens its link that many times, with the least processor time that the page offers. The
 * minutes count from when all have joined. Prints one JSON line: others that the daemon counts at the end and the fewest meanwhile, the same of the tab
 * that counts fewest, snapshots that the tabs mixed in the minutes, and the most memory of the browser and the daemon together, in GB (10^9 bytes,
 * proportional set size). Linux only. Leaves with 1 when a tab has ended or counts fewer than all at the end, or the memory passed MOST_GIGABYTES.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { PeerStatus } from '../../src/observe/events.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { launchBrowser } from '../../test/support/browser.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import { mixesOf, statusWhere } from '../../test/support/tab.ts'
import { numberOf } from '../usage.ts'

const MOST_GIGABYTES = 6
const START_MS = 60_000
/** For each tab until it has joined, and then for all until they know each other. */
const JOIN_MS = 120_000
const LOOK_MS = 5_000
/** Of the daemon, which shares the machine with all tabs. */
const STEPS_PER_SECOND = 500

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({ args, options: { tabs: { type: 'string', default: '20' }, minutes: { type: 'string', default: '5' } } })
  const [count, minutes] = [numberOf(values, 'tabs'), numberOf(values, 'minutes')]
  const releases: (() => unknown)[] = []
  const context = { after: (release: () => unknown) => void releases.push(release) }
  try {
    const daemon = TestDaemon.spawn(context, ['start', '--browsers', '--until', `minutes=${minutes + 30}`], {
      stepsPerSecond: STEPS_PER_SECOND,
    })
    const { browsers } = await daemon.event('listening', START_MS)
    const browser = await launchBrowser()
    releases.push(() => browser.close())
    const pages: Parameters<typeof statusWhere>[0][] = []
    for (let i = 0; i < count; i++) {
      const page = await browser.context.newPage()
      pages.push(page)
      await page.goto(browsers!)
      await statusWhere(page, () => true)
      // The browser keeps it for all tabs of the page.
      if (i === 0) await page.getByLabel('CPU time').selectOption('a quarter')
    }
    const look = async () => {
      const tabs = await Promise.all(pages.map((page) => statusWhere(page, () => true)))
      return {
        daemon: othersOf((await askDaemon(daemon.dataDir, 'status')) as PeerStatus),
        tab: Math.min(...tabs.map(othersOf)),
        mixes: tabs.reduce((sum, { peers }) => sum + mixesOf(peers), 0),
        gigabytes: memoryOfChildren() / 1e9,
      }
    }
    const joinedBy = performance.now() + JOIN_MS
    let now = await look()
    while (Math.min(now.daemon, now.tab) < count && performance.now() < joinedBy) {
      await sleep(LOOK_MS)
      now = await look()
    }
    const [first, endsAt] = [now, performance.now() + 60_000 * minutes]
    const [fewest, most] = [{ daemon: now.daemon, tab: now.tab }, { gigabytes: now.gigabytes }]
    while (performance.now() < endsAt) {
      await sleep(Math.min(LOOK_MS, Math.max(0, endsAt - performance.now())))
      now = await look()
      fewest.daemon = Math.min(fewest.daemon, now.daemon)
      fewest.tab = Math.min(fewest.tab, now.tab)
      most.gigabytes = Math.max(most.gigabytes, now.gigabytes)
    }
    const outcome = {
      tabs: count,
      minutes,
      daemon: { others: now.daemon, fewest: fewest.daemon },
      tab: { others: now.tab, fewest: fewest.tab },
      mixes: now.mixes - first.mixes,
      gigabytes: Number(most.gigabytes.toFixed(2)),
    }
    console.log(JSON.stringify(outcome))
    if (Math.min(now.daemon, now.tab) < count || most.gigabytes > MOST_GIGABYTES) process.exitCode = 1
  } finally {
    for (const release of releases.reverse()) await release()
  }
}

function othersOf({ peers }: PeerStatus): number {
  return peers.filter(({ state }) => state === 'alive').length
}

/** Bytes of all processes that this one began, and of theirs: what several share counts once. */
function memoryOfChildren(): number {
  const parents = new Map<number, number>()
  for (const name of readdirSync('/proc')) {
    const parent = /^\d+$/.test(name) ? /^PPid:\s+(\d+)/m.exec(read(`/proc/${name}/status`))?.[1] : undefined
    if (parent !== undefined) parents.set(Number(name), Number(parent))
  }
  const isOurs = (pid: number | undefined): boolean => pid !== undefined && (pid === process.pid || isOurs(parents.get(pid)))
  const ours = [...parents.keys()].filter((pid) => pid !== process.pid && isOurs(pid))
  const kilobytes = ours.map((pid) => Number(/^Pss:\s+(\d+) kB/m.exec(read(`/proc/${pid}/smaps_rollup`))?.[1] ?? 0))
  return 1_024 * kilobytes.reduce((sum, each) => sum + each, 0)
}

/** Empty where its process has ended. */
function read(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}

/**
 * How fast a browser tab learns beside a daemon:
 *
 *   npm run bench -- tab [--rounds 6] [--block-ms 5000]
 *
 * A daemon founds a run of CartPole with PPO, a headless Chromium opens its link. In each round one of the two learns while the other is paused, so that
 * whatever the machine does meanwhile falls on both. The policy plays in the tab meanwhile. Prints one JSON line: environment steps a second of both, and the tab's
 * share of the daemon's (median of the rounds). Leaves with 1 when the share is below 0.6.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { PeerStatus } from '../../src/observe/events.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { launchBrowser } from '../../test/support/browser.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import { numberOf } from '../usage.ts'

const LEAST_SHARE = 0.6
const START_MS = 60_000
/** After one of them was paused and the other went on. */
const SETTLE_MS = 1_000

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: { rounds: { type: 'string', default: '6' }, 'block-ms': { type: 'string', default: '5000' } },
  })
  const blockMs = numberOf(values, 'block-ms')
  const releases: (() => unknown)[] = []
  const context = { after: (release: () => unknown) => void releases.push(release) }
  try {
    const daemon = TestDaemon.spawn(context, ['start', '--algo', 'ppo', '--browsers'], { stepsPerSecond: null })
    const { browsers } = await daemon.event('listening', START_MS)
    const browser = await launchBrowser()
    releases.push(() => browser.close())
    const page = await browser.context.newPage()
    await page.goto(browsers!)
    const ask = (what: 'read' | 'command', argument: string) =>
      page.evaluate(
        async ([name, given]) => {
          const path = '/connection.js'
          return (await import(path))[name!](given)
        },
        [what, argument],
      )
    const tab = {
      steps: async () => ((await ask('read', '/api/status')) as PeerStatus).steps,
      tell: (command: 'pause' | 'resume') => ask('command', command),
    }
    const node = {
      steps: async () => ((await askDaemon(daemon.dataDir, 'status')) as PeerStatus).steps,
      tell: (command: 'pause' | 'resume') => askDaemon(daemon.dataDir, command),
    }
    await tab.steps()
    const rate = async (of: typeof tab, rests: typeof tab): Promise<number> => {
      await rests.tell('pause')
      await of.tell('resume')
      await sleep(SETTLE_MS)
      const [steps, beganMs] = [await of.steps(), performance.now()]
      await sleep(blockMs)
      return (1_000 * ((await of.steps()) - steps)) / (performance.now() - beganMs)
    }
    const rounds: { tab: number; node: number }[] = []
    for (let round = 0; round < numberOf(values, 'rounds'); round++)
      rounds.push({ tab: await rate(tab, node), node: await rate(node, tab) })
    const share = median(rounds.map((round) => round.tab / round.node))
    const [tabSteps, nodeSteps] = [median(rounds.map((round) => round.tab)), median(rounds.map((round) => round.node))]
    console.log(
      JSON.stringify({ tab: Math.round(tabSteps), node: Math.round(nodeSteps), share: Number(share.toFixed(2)), rounds: rounds.length }),
    )
    if (share < LEAST_SHARE) process.exitCode = 1
  } finally {
    for (const release of releases.reverse()) await release()
  }
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)]!
}

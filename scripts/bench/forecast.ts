/**
 * Is the forecast right? Real processes that collect together come one after the other. What `status` says that one more would bring stands beside how
 * many times the updates a second the founder then makes; they are the same updates, whoever collected for them. The tasks are those of `bench -- gain`.
 *
 *   npm run bench -- forecast [--peers 3] [--steps-per-second 200] [--seconds 25] [--tasks lander,breakout,inverted,lake,pendulum]
 *
 * Each process is held to --steps-per-second (0: to nothing), so that a few cores can stand for as many machines. --seconds: with each number of peers.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { timesSooner } from '../../src/peer/sharing/worth.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import { numberOf } from '../usage.ts'
import { tasksNamed } from './gain/tasks.ts'

/** In which a process has joined, or made an update. */
const PATIENCE_MS = 120_000

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      peers: { type: 'string', default: '3' },
      'steps-per-second': { type: 'string', default: '200' },
      seconds: { type: 'string', default: '25' },
      tasks: { type: 'string' },
    },
  })
  const [most, seconds] = [numberOf(values, 'peers'), numberOf(values, 'seconds')]
  const stepsPerSecond = numberOf(values, 'steps-per-second') || null
  const tasks = tasksNamed(values.tasks)
  console.log('| task | peers | forecast, times sooner | measured | forecast over measured |\n|---|---|---|---|---|')
  for (const { name, env } of tasks) {
    const endings: (() => Promise<void>)[] = []
    const context = { after: (ending: () => Promise<void>) => endings.push(ending) } as never
    const spawn = (...words: string[]) => TestDaemon.spawn(context, [...words, '--env', env, '--no-http'], { stepsPerSecond })
    try {
      const founder = spawn('start', '--share-experience', 'all', '--seed', '1')
      const { addresses } = await founder.event('listening', PATIENCE_MS)
      let before = await paceOf(founder, seconds)
      for (let peers = 2; peers <= most; peers++) {
        await spawn('join', addresses[0]!).status(PATIENCE_MS, ({ counters }) => (counters.experienceOut ?? 0) > 0)
        const after = await paceOf(founder, seconds)
        const [forecast, measured] = [timesSooner(before.collecting, peers - 1), after.updatesPerMs / before.updatesPerMs]
        const figures = [forecast, measured, forecast / measured].map((value) => value.toFixed(2))
        console.log(`| ${name} | ${peers - 1} to ${peers} | ${figures.join(' | ')} |`)
        before = after
      }
    } finally {
      for (const ending of endings.reverse()) await ending()
    }
  }
}

/** From the end of one iteration to that of another. */
async function paceOf(daemon: TestDaemon, seconds: number) {
  const nextUpdates = async () => {
    const { updates } = await daemon.status(PATIENCE_MS)
    return { ...(await daemon.status(PATIENCE_MS, (status) => status.updates > updates)), atMs: performance.now() }
  }
  const from = await nextUpdates()
  await sleep(1_000 * seconds)
  const to = await nextUpdates()
  return { updatesPerMs: (to.updates - from.updates) / (to.atMs - from.atMs), collecting: to.collecting! }
}

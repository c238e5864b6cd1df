/** Real daemons on this machine, whose learners are held to a trickle, join one run by its founder's address. */
import { setTimeout as sleep } from 'node:timers/promises'
import { TestDaemon } from '../../../test/support/daemon.ts'
import { median } from '../runner/statistics.ts'

/** A round every ten seconds. */
const STEPS_PER_SECOND = 40
/** Processes that start at a time: a start takes a core for a second or two. */
const AT_ONCE = 4
/** No process is started after so long. */
const PATIENCE_MS = 360_000
const WATCHED_MS = 60_000

export async function processesOf(peers: number, seed: number) {
  const endings: (() => Promise<void>)[] = []
  const context = { after: (ending: () => Promise<void>) => endings.push(ending) } as never
  const all: TestDaemon[] = []
  const spawn = (...words: string[]) => {
    all.push(TestDaemon.spawn(context, [...words, '--no-http'], { stepsPerSecond: STEPS_PER_SECOND }))
    return all.at(-1)!
  }
  try {
    const begunMs = performance.now()
    const { addresses } = await spawn('start', '--expect', `${peers}`, '--seed', `${seed}`).event('listening', PATIENCE_MS)
    const join = async () => {
      // A join that fails is a result: it is missing from `inSwarm`.
      while (all.length < peers && performance.now() - begunMs < PATIENCE_MS)
        await Promise.allSettled([spawn('join', addresses[0]!).event('joined', PATIENCE_MS)])
    }
    await Promise.all(Array.from({ length: AT_ONCE }, join))
    const joinedSeconds = Math.round((performance.now() - begunMs) / 1_000)
    const from = all.map(({ events }) => events.length)
    await sleep(WATCHED_MS)
    const mixes = all.map((daemon, i) => daemon.all('mix', from[i]).length)
    const known = all.map((daemon) => daemon.all('stats').at(-1)?.peers ?? 0)
    const inSwarm = 1 + all.filter((daemon) => daemon.all('joined').length > 0).length
    return {
      inSwarm,
      joinedSeconds,
      mixing: mixes.filter((count) => count > 0).length,
      medianMixes: median(mixes),
      fewestKnown: Math.min(...known),
    }
  } finally {
    await Promise.all(endings.map((ending) => ending()))
  }
}

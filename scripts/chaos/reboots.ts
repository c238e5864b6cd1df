/** Three machines under the commands of the systemd unit, rebooted and cut off from power at random: one swarm with one run after each. */
import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { listCheckpoints, loadCheckpoint } from '../../src/store/checkpoints.ts'
import { listRecords } from '../../src/store/records.ts'
import { seededRandom } from '../../src/util/random.ts'
import type { TestDaemon } from '../../test/support/daemon.ts'
import type { Case } from './case.ts'
import { allMix, isAlive, START_MS } from './lab.ts'
import { Machines } from './network.ts'

/** How often machines go down. */
const TIMES = 30

const MACHINES = 3
/** What scripts/deploy/grapevine.service says: exit codes after which it lets a peer be, and the pause before it starts it again. */
const NOT_AGAIN: readonly (number | null)[] = [0, 2, 4]
const RESTART_MS = 10_000
/** Longest wait between two machines that come back, in milliseconds. */
const APART_MS = 3_000

export const REBOOTS: Case = {
  number: 34,
  title: 'random reboots and power cuts of three machines, which run the same commands again',
  needsRoot: true,
  run: async (lab) => {
    const random = seededRandom('reboots', lab.seed)
    const times = lab.times ?? TIMES
    const net = new Machines()
    lab.after(() => net.remove())
    const namespaces = Array.from({ length: MACHINES }, () => net.add())
    for (const [program = '', ...words] of namespaces) execFileSync(program, [...words, 'ip', 'route', 'add', '224.0.0.0/4', 'dev', 'eth0'])
    const begin = (i: number, before?: TestDaemon) => {
      const what = i === 0 ? ['start', '--env', 'CartPole-v1'] : ['join', `${net.host(0)}:4001`]
      // Half of the runs do without multicast.
      const where = ['--lan', '--listen', `/ip4/${net.host(i)}/tcp/4001`, ...(lab.seed % 2 === 0 ? ['--no-mdns'] : [])]
      const flags = [
        '--continue',
        '--no-http',
        '--set',
        'checkpointSeconds=1',
        '--set',
        'maxStepsPerSecond=1000',
        '--until',
        `minutes=${5 + 5 * times}`,
      ]
      const daemon = lab.spawn([...what, ...where, ...flags], {
        before: namespaces[i]!,
        ...(before === undefined ? {} : { dataDir: before.dataDir }),
      })
      lab.mayEnd(daemon)
      return daemon
    }
    const daemons = [begin(0)]
    const { run } = await daemons[0]!.event('listening', START_MS)
    for (let i = 1; i < MACHINES; i++) daemons.push(begin(i))
    /** As the unit does: one that ends by itself, because nobody was there yet to join, is started again. */
    const up = async (i: number) => {
      for (;;) {
        try {
          return await daemons[i]!.event('listening', START_MS)
        } catch (error) {
          if (isAlive(daemons[i]!) || NOT_AGAIN.includes((await daemons[i]!.ended).code)) throw error
          startedAgain++
          await sleep(RESTART_MS)
          daemons[i] = begin(i, daemons[i])
        }
      }
    }
    let startedAgain = 0
    const isWhole = async () => {
      const listening = await Promise.all(daemons.map((_, i) => up(i)))
      const oneRun = listening.every((each) => each.run === run)
      const ids = listening.map(({ peer }) => peer)
      return oneRun && Number.isFinite(await allMix(daemons, ids, START_MS))
    }
    lab.check('the swarm is whole at first', await isWhole())
    const broken: unknown[] = []
    const lost: unknown[] = []
    for (let turn = 0; turn < times; turn++) {
      await sleep(random.uniform() * APART_MS)
      const down = shuffled([0, 1, 2], random).slice(0, 1 + random.below(MACHINES))
      const cut = random.uniform() < 0.5
      const told = down.map((i) => daemons[i]!.all('stats').at(-1)?.steps ?? 0)
      await Promise.all(down.map((i) => (cut ? daemons[i]!.kill() : daemons[i]!.terminate())))
      lab.injected += down.length
      const saved = await Promise.all(down.map((i) => savedSteps(daemons[i]!)))
      // Whoever is asked to leave writes a checkpoint first, or says that there was no time for it.
      for (const [k, i] of down.entries()) {
        const late = daemons[i]!.all('warning').some(({ code }) => code === 'checkpoint_late')
        if (!cut && !late && saved[k]! < told[k]!) lost.push({ turn, machine: i, saved: saved[k], told: told[k] })
      }
      for (const i of shuffled(down, random)) {
        daemons[i] = begin(i, daemons[i])
        await sleep(random.uniform() * APART_MS)
      }
      const what = { turn, down, cut }
      if (!(await isWhole())) broken.push(what)
      for (const [k, i] of down.entries()) {
        await daemons[i]!.event('stats', START_MS)
        const steps = await begunWith(daemons[i]!)
        if (steps !== saved[k]) lost.push({ ...what, machine: i, steps, saved: saved[k] })
      }
    }
    lab.check(`one swarm with one run after each of ${times}`, broken.length === 0, broken)
    lab.check('peers that found nobody to join and were started again (told)', true, startedAgain)
    lab.check('no machine lost more than what came after its last checkpoint', lost.length === 0, lost)
    await Promise.all(daemons.map((daemon) => daemon.terminate()))
  },
}

/** Environment steps behind the newest checkpoint in the folder of a machine that is down; 0: it joined a moment ago, and will again. */
async function savedSteps({ dataDir }: TestDaemon): Promise<number> {
  const storage = folderStorage(dataDir)
  if ((await listCheckpoints(storage)).length === 0) return 0
  return (await loadCheckpoint(storage, dataDir)).facts.steps
}

/** Environment steps with which its latest life began, as its record says. */
async function begunWith({ dataDir }: TestDaemon): Promise<number | null> {
  const storage = folderStorage(dataDir)
  const [latest] = await listRecords(storage)
  const bytes = latest === undefined ? null : await storage.read(latest.name)
  return bytes === null ? null : (RunRecord.decode(bytes).lives.at(-1)?.steps ?? null)
}

function shuffled(numbers: readonly number[], random: { below(n: number): number }): number[] {
  const left = [...numbers]
  return numbers.map(() => left.splice(random.below(left.length), 1)[0]!)
}

/** Four peers join by the founder's address at once, and the founder is killed as soon as two of them have joined: one swarm is left, each time. */
import type { PeerStatus } from '../../src/observe/events.ts'
import type { TestDaemon } from '../../test/support/daemon.ts'
import type { Case } from './case.ts'
import { addressOf, GENTLE, START_MS } from './lab.ts'

/** How often a founder dies early. */
const TIMES = 50

const JOINERS = 4
const JOINED_BEFORE = 2

export const EARLY_FOUNDER: Case = {
  number: 35,
  title: `${JOINERS} join at once, the founder is killed as soon as ${JOINED_BEFORE} have joined`,
  run: async (lab) => {
    const times = lab.times ?? TIMES
    const broken: unknown[] = []
    const turnedAway: string[] = []
    const sizes: Record<number, number> = {}
    for (let turn = 0; turn < times; turn++) {
      const founder = lab.spawn(['start', '--no-http', ...GENTLE])
      const address = await addressOf(founder)
      const { peer: gone, run } = await founder.event('listening', START_MS)
      const joiners = Array.from({ length: JOINERS }, () => lab.spawn(['join', address, '--no-http', ...GENTLE]))
      for (const daemon of [founder, ...joiners]) lab.mayEnd(daemon)
      await joinedOf(joiners, JOINED_BEFORE)
      await founder.kill()
      lab.injected++
      const members = await membersOf(joiners, turnedAway)
      // Nobody listened any more at its only address. One that reached the founder must come in.
      for (const joiner of joiners) if (joiner.all('error').at(-1)?.code === 'refused') lab.cameTooLate(joiner)
      sizes[members.length] = (sizes[members.length] ?? 0) + 1
      // Everybody that is in hears everybody else that is.
      const whole = ({ run: theirs, peers }: PeerStatus) =>
        theirs === run && peers.filter(({ id, state }) => id !== gone && state === 'alive').length === members.length - 1
      const stands = await Promise.allSettled(members.map((member) => member.status(START_MS, whole)))
      const alone = stands.flatMap((stand) => (stand.status === 'rejected' ? [String(stand.reason).slice(0, 2_000)] : []))
      if (members.length < JOINED_BEFORE || alone.length > 0) broken.push({ turn, members: members.length, alone })
      await Promise.all(joiners.map((joiner) => joiner.kill()))
    }
    lab.check(`one swarm each time, of ${times}`, broken.length === 0, broken)
    lab.check('how many of the joiners were in it, and how often (told)', true, sizes)
    // It had one address and had heard of nobody else.
    lab.check(
      'a peer that could not join says why',
      turnedAway.every((message) => message !== ''),
      [...new Set(turnedAway)],
    )
    lab.checkAlive()
  },
}

/** Resolves when `count` of them have joined. */
function joinedOf(joiners: readonly TestDaemon[], count: number): Promise<void> {
  let joined = 0
  return new Promise((resolve, reject) => {
    const arrived = () => ++joined === count && resolve()
    const arrivals = joiners.map((joiner) => joiner.event('joined', START_MS).then(arrived))
    void Promise.allSettled(arrivals).then(() => reject(new Error(`only ${joined} have joined`)))
  })
}

/** Those that come in; what the others end with goes to `turnedAway`. */
async function membersOf(joiners: readonly TestDaemon[], turnedAway: string[]): Promise<TestDaemon[]> {
  const came = await Promise.all(
    joiners.map((joiner) =>
      joiner.event('joined', START_MS).then(
        () => joiner,
        () => {
          turnedAway.push(joiner.log.at(-1) ?? '')
          return null
        },
      ),
    ),
  )
  return came.filter((joiner) => joiner !== null)
}

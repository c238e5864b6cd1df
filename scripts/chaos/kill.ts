/** SIGKILL at random moments, for a real daemon (kill/daemon.ts) and for a process that does nothing but write checkpoints. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { loadCheckpoint } from '../../src/store/checkpoints.ts'
import { seededRandom } from '../../src/util/random.ts'
import type { Case } from './case.ts'
import { killDaemon } from './kill/daemon.ts'
import type { Lab } from './lab.ts'

const WRITER = join(import.meta.dirname, 'kill/writer.ts')
/** After its first write a writer lives at most this long, in milliseconds: some ten checkpoints. */
const MAX_LIFE_MS = 100

const KILLS_PER_CASE = 200
/** Longer than the case takes, so that no daemon ends by itself. */
const DAEMON_MINUTES = 24 * 60

export const KILLS: readonly Case[] = [
  {
    number: 37,
    title: 'a daemon is killed at any moment from its start on, and resumes',
    run: async (lab) => {
      const report = (soFar: object) => console.error(JSON.stringify(soFar))
      const outcome = await killDaemon(lab.times ?? KILLS_PER_CASE, lab.seed, DAEMON_MINUTES, report)
      lab.injected = outcome.kills
      lab.check('no checkpoint is lost or damaged', outcome.lost + outcome.damaged === 0, outcome)
      lab.check('it resumes as the same peer, with a higher incarnation', outcome.strangers + outcome.reused === 0)
    },
  },
  { number: 38, title: 'a process is killed while it writes checkpoints', run: killWriter },
]

async function killWriter(lab: Lab): Promise<void> {
  const random = seededRandom(lab.seed, 'kills')
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-kill-'))
  lab.after(() => rmSync(folder, { recursive: true, force: true }))
  const storage = folderStorage(folder)
  let incarnation = -1
  let checkpoints = 0
  let damaged = 0
  let reused = 0
  for (let kill = 0; kill < (lab.times ?? KILLS_PER_CASE); kill++) {
    const child = fork(WRITER, [folder], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
    await once(child, 'message')
    await sleep(random.uniform() * MAX_LIFE_MS)
    child.kill('SIGKILL')
    await once(child, 'exit')
    lab.injected++
    const loaded = await loadCheckpoint(storage, folder)
    damaged += loaded.damaged.length
    if (loaded.facts.incarnation <= incarnation) reused++
    incarnation = loaded.facts.incarnation
    checkpoints = Number(/(\d+)-/.exec(loaded.name)![1])
  }
  lab.check('the newest checkpoint loads after each kill', damaged === 0, { checkpoints, damaged })
  lab.check('incarnations only rise', reused === 0, reused)
}

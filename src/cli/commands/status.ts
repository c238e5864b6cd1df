/** `grapevine status`: shows the status of a data folder's daemon. With --watch, it refreshes every second until Ctrl-C. */

import type { PeerStatus } from '../../observe/events.ts'
import { terminalSafe } from '../../observe/format.ts'
import { statusText } from '../../observe/terminal/status-text.ts'
import { liveStatus, plainLine } from '../../observe/terminal/terminal.ts'
import { Watch } from '../../observe/terminal/watch-text.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { lockHolder } from '../../platform/node/lock.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Io } from '../../session/io.ts'
import { programOf, withProgram } from '../../session/program-words.ts'
import { GrapevineError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { type AddCommand, examples } from '../command.ts'
import { WATCH_PERIOD_MS } from '../limits.ts'

export const addStatus: AddCommand = (program, { io }) => {
  const command = program
    .command('status')
    .description('Show the status of a running daemon, or of its hosts.')
    .option('--data-dir <folder>', "the peer's data folder (the default folder in use)")
    .option('--watch', 'refresh every second, until Ctrl-C')
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine status', 'grapevine status --watch', 'grapevine status --data-dir ./peer-2 --json'))
  command.action(async (flags: { dataDir?: string; watch?: boolean; json?: boolean }) => {
    const { dataDir = null, watch: again, json } = flags
    const { liveStatusOf } = await import('../../launch/asking/folder-hosts.ts')
    const { hostsOf, runFolder } = await import('../hosts/whole-run.ts')
    const folder = await runFolder(dataDir, io)
    const at = { path: folder, run: '' }
    const hosts = await hostsOf(at, io)
    const live = hosts && (await liveStatusOf(at))
    if (hosts !== null && (live === null ? (await lockHolder(folder)) === null : again !== true)) {
      const { showWithDaemon, showWithoutDaemon } = await import('../hosts/status.ts')
      await (live === null ? showWithoutDaemon(hosts, folder, flags, io) : showWithDaemon(hosts, live, folder, flags, io))
      return
    }
    const ask = async () => (await askDaemon(folder, 'status')) as PeerStatus
    const show = printer(io, json === true, again === true)
    if (json !== true && (await lockHolder(folder)) === null) await showLastSummary(folder, io)
    show(await ask())
    if (again === true) await keepAsking(ask, show, io, systemClock)
  })
}

/** Shows how the folder's last run ended, if its record says so. */
async function showLastSummary(folder: string, io: Io): Promise<void> {
  const { summaryOfFolder } = await import('../pages/recorded-run.ts')
  const summary = await summaryOfFolder({ path: folder, run: '' })
  if (summary?.reason) io.out.write(`${withProgram(summary.lines.map(terminalSafe).join('\n'), programOf(io))}\n`)
}

/**
 * Returns the function that prints a status. With `--watch`, a status fills the screen of a terminal, and is one line in a file or pipe.
 */
function printer(io: Io, json: boolean, isWatching: boolean): (status: PeerStatus) => void {
  const watch = new Watch()
  return (status) => {
    if (json) io.out.write(`${JSON.stringify(status)}\n`)
    else if (!isWatching) io.out.write(`${statusText(status).join('\n')}\n`)
    else if (io.out.isTerminal) io.out.write(`${watch.lines(status, io.out.columns).join('\n')}\n`, { erase: 'screen' })
    else io.out.write(`${plainLine(liveStatus(status))}\n`)
  }
}

/** Shows the status every WATCH_PERIOD_MS, until the user interrupts or the daemon exits. */
export async function keepAsking(ask: () => Promise<PeerStatus>, show: (status: PeerStatus) => void, io: Io, clock: Clock): Promise<void> {
  const leaving = new AbortController()
  const release = io.onLeave(() => leaving.abort())
  try {
    while (!leaving.signal.aborted) {
      await clock.sleep(WATCH_PERIOD_MS, leaving.signal).catch(() => undefined)
      if (!leaving.signal.aborted) show(await ask())
    }
  } catch (error) {
    const gone = error instanceof GrapevineError && ['no_daemon', 'control', 'not_ready', 'not_running'].includes(error.code)
    if (!gone) throw error
    io.err.write('The daemon has exited.\n')
  } finally {
    release()
  }
}

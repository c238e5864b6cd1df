/**
 * Runs one daemon in the foreground, from start to exit: shows its events, leaves on a signal (Ctrl-C) within 2 s and at once on a second one.
 * Ctrl-C first stops the peers that it launched, and has time for that; they outlive every other signal.
 * Returns the exit code. Throws what goes wrong before the daemon can report it itself.
 */

import type { DaemonOverrides, PeerDaemon } from '../daemon/contract.ts'
import type { Launcher } from '../launch/launcher.ts'
import { HOSTS_STOP_MS } from '../launch/limits.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { harmless } from '../observe/format.ts'
import { greeting } from '../observe/terminal/terminal.ts'
import { systemLog } from '../platform/node/log.ts'
import type { Clock } from '../ports/clock.ts'
import { exportCommand, joinFlags } from '../settings/machines/commands.ts'
import type { PeerSettings, Until } from '../settings/settings.ts'
import { GrapevineError } from '../util/errors.ts'
import { decodeInvitation } from '../wire/invitation.ts'
import { DONE, exitCodeOf, FAILURE, UNSOLVED } from './exit.ts'
import { detachedText } from './hosts/detached.ts'
import { launchedLog } from './hosts/launched-peer.ts'
import { idleCoresText } from './idle-cores.ts'
import type { Io } from './io.ts'
import { LEAVE_MS, SAME_SIGNAL_MS } from './limits.ts'
import { jsonPresenter, type Presenter, textPresenter } from './presenter.ts'
import { withProgram } from './program-words.ts'

export interface RunOptions {
  readonly command: 'start' | 'join'
  readonly json: boolean
  readonly quiet: boolean
  readonly verbose: boolean
  readonly version: string
  /** The words that start this program when pasted into a shell. */
  readonly program: string
  /** The caller makes the result of a search itself. */
  readonly concludes?: boolean | undefined
  /** Returns once the launched peers train. */
  readonly detach?: boolean
  /** The data folder, if the caller has opened it, and what it found there. */
  readonly folder?: DaemonOverrides['folder']
  readonly warnings?: readonly PeerEvent[]
}

export type CreateDaemon = (
  settings: PeerSettings,
  overrides: DaemonOverrides,
) => PeerDaemon & Partial<Pick<Launcher, 'settings' | 'rows' | 'detach' | 'handOver'>>

/** The reasons with which `--until` ends a run. */
const AT_GOAL = /^(solved|success|reached )/

export async function runDaemon(create: CreateDaemon, settings: PeerSettings, options: RunOptions, io: Io, clock: Clock): Promise<number> {
  const presenter = options.json
    ? jsonPresenter(io)
    : textPresenter(io, clock, {
        quiet: options.quiet,
        program: options.program,
        status: () => statusOf(daemon),
        launched: () => daemon.rows ?? [],
        greeting: (status) =>
          greeting({
            ...options,
            ...status,
            version: options.version,
            dataDir: daemon.dataDir ?? '',
            sharing: status.cooperation,
            idleCores: idleCoresText(status, settings),
            trialEpisodes: (daemon.settings ?? settings).environmentOptions.trialEpisodes,
            invitation: tokenToPaste(daemon),
            joinFlags: joinFlags(daemon.settings ?? settings, status.environment),
            // The key of a private swarm in a tab's link goes to terminals only.
            tabLink: io.out.isTerminal ? (daemon.tabLink ?? null) : null,
            // The token goes to terminals only, because a log would keep it.
            dashboard: daemon.dashboard === null ? null : { ...daemon.dashboard, token: io.out.isTerminal ? daemon.dashboard.token : null },
          }),
        afterwards: afterwards(settings.until),
      })
  const daemon = create(settings, { log: logTo(presenter, options, io), folder: options.folder })
  for (const warning of options.warnings ?? []) presenter.event(warning)
  let errorShown = false
  const leaving = new AbortController()
  let firstSignalMs: number | null = null
  /** The daemon hangs while it stops, and cannot report its end itself. */
  const leaveBehind = () => {
    daemon.detach?.()
    presenter.event({ event: 'stopped', reason: 'interrupted', steps: statusOf(daemon)?.steps ?? 0 })
    io.exit(DONE)
  }
  /** Of a search, whose result comes before the last of its events. */
  const search: { status?: PeerStatus; stopped?: Extract<PeerEvent, { event: 'stopped' }> } = {}
  const releases = [
    () => presenter.close(),
    daemon.on((event) => {
      if (event.event === 'error') errorShown = true
      if (options.detach && !options.json && ['listening', 'peer', 'served'].includes(event.event)) return
      if (event.event === 'stopped' && event.reason === 'detached' && !options.json) {
        const folder = settings.dataDir ?? daemon.dataDir!
        if (!options.quiet) io.out.write(detachedText(daemon.settings!, folder, daemon.status(), daemon.rows!, options.program))
        return
      }
      const status = event.event === 'listening' && options.concludes !== true ? statusOf(daemon) : null
      if (status?.search !== undefined) search.status = status
      if (event.event === 'stopped' && search.status !== undefined) search.stopped = event
      if (event !== search.stopped || !options.json) presenter.event(event)
    }),
    daemon.on(launchedLog(settings.dataDir, io, clock)),
    io.onLeave((why) => {
      if (firstSignalMs === null) {
        firstSignalMs = clock.now()
        if (why !== 'SIGINT') daemon.detach?.()
        releases.push(clock.after(LEAVE_MS + (why === 'SIGINT' && settings.hosts !== undefined ? HOSTS_STOP_MS : 0), leaveBehind))
        leaving.abort()
      } else if (why !== 'pipe' && why !== 'SIGHUP' && clock.now() - firstSignalMs > SAME_SIGNAL_MS) {
        daemon.detach?.()
        io.exit(FAILURE)
      }
    }),
  ]
  try {
    return await live(daemon, settings.until, leaving.signal, options.detach)
  } catch (error) {
    if (!errorShown) throw error
    return exitCodeOf(error)
  } finally {
    for (const release of releases.reverse()) release()
    const { status, stopped } = search
    if (stopped !== undefined) {
      const isAtGoal = !leaving.signal.aborted && AT_GOAL.test(stopped.reason)
      await endSearch(daemon.dataDir!, daemon.settings ?? settings, status!, isAtGoal, options, io)
      if (options.json) presenter.event(stopped)
    }
  }
}

/** Choosing the winner takes time, so a peer that was told to stop only says how; and so does one that joined, such as each on a launcher's hosts. */
async function endSearch(
  folder: string,
  settings: PeerSettings,
  status: PeerStatus,
  isAtGoal: boolean,
  options: RunOptions,
  io: Io,
): Promise<void> {
  const advice = `the best policy and its settings: ${exportCommand(settings, folder, status)}`
  if (isAtGoal && options.command === 'start')
    await (await import('./policies/search-end.ts')).showResult(folder, settings, advice, options, io)
  else if (!options.json && !options.quiet) io.out.write(`${harmless(withProgram(advice, options.program))}\n`)
}

async function live(daemon: ReturnType<CreateDaemon>, until: Until, leaving: AbortSignal, detach = false): Promise<number> {
  try {
    await daemon.start(leaving)
  } catch (error) {
    if (!leaving.aborted) throw error
    // For the event that says so.
    await daemon.stop('interrupted')
    return DONE
  }
  const leave = () => void daemon.stop('interrupted')
  if (leaving.aborted) leave()
  else leaving.addEventListener('abort', leave, { once: true })
  if (detach) await daemon.handOver?.()
  const { reason } = await daemon.finished
  // A limit is reached; who stops the daemon, by a signal or a command, has what was asked for.
  return (until.kind === 'solved' || until.kind === 'success') && reason.startsWith('reached ') ? UNSOLVED : DONE
}

/** null: it carries nothing that an address does not. Also where output is piped, because peers are run under nohup and tee. */
function tokenToPaste({ invitation = null }: PeerDaemon): string | null {
  if (invitation === null) return null
  const { secret, swarmKey } = decodeInvitation(invitation)
  return secret === undefined && swarmKey === null ? null : invitation
}

/** null: it does not run yet, or no longer. */
function statusOf(daemon: PeerDaemon): PeerStatus | null {
  try {
    return daemon.status()
  } catch (error) {
    if (error instanceof GrapevineError) return null
    throw error
  }
}

function logTo(presenter: Presenter, options: RunOptions, io: Io) {
  return systemLog({
    level: options.verbose ? 'debug' : options.quiet ? 'warn' : 'info',
    json: options.json || !io.err.isTerminal,
    write: (line) => presenter.log(line),
  })
}

function afterwards(until: Until): string {
  switch (until.kind) {
    case 'forever':
      return 'continuing, Ctrl-C stops'
    case 'solved':
      return ''
    case 'success':
      return `continuing until a success rate of ${until.rate}`
    case 'steps':
      return `continuing until ${until.steps.toLocaleString('en-US')} steps`
    case 'total':
      return `continuing until ${until.total.toLocaleString('en-US')} steps of all peers`
    case 'minutes':
      return `continuing until ${until.minutes} minutes are over`
  }
}

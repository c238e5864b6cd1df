/**
 * Runs one daemon in the foreground from start to exit, and shows its events. A signal makes the daemon evaluate its policy briefly and
 * exit, within LEAVE_MS unless it is still saving, and a second signal makes it exit at once. Ctrl-C first stops the peers that were launched with `--hosts`, and
 * gets extra time for that; after any other signal those peers keep running. `runDaemon` returns the exit code, and throws errors that
 * occur before the daemon can report them itself.
 */

import type { DaemonOverrides, PeerDaemon } from '../daemon/contract.ts'
import { CHECK_SETTLING_MS } from '../envs/host/life/limits.ts'
import { hasRunningCheck } from '../envs/host/life/threads.ts'
import { fetchHosts } from '../launch/asking/folder-hosts.ts'
import type { Launcher } from '../launch/launcher.ts'
import { HOSTS_STOP_MS } from '../launch/limits.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { terminalSafe } from '../observe/format.ts'
import { statusOf } from '../observe/status.ts'
import { greeting } from '../observe/terminal/terminal.ts'
import { LAST_SAVE_MS } from '../peer/limits.ts'
import { systemLog } from '../platform/node/log.ts'
import type { Clock } from '../ports/clock.ts'
import { exportCommand, joinFlags } from '../settings/machines/commands.ts'
import type { PeerSettings, Until } from '../settings/settings.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { decodeInvitation } from '../wire/invitation.ts'
import { detachedText } from './detached.ts'
import { DONE, exitCodeOf, FAILURE, UNSOLVED } from './exit.ts'
import type { PeerFlags } from './flags.ts'
import type { Io } from './io.ts'
import { isLaunched, launchedLog, noteFailure } from './launched-peer.ts'
import { LEAVE_MS, SAME_SIGNAL_MS } from './limits.ts'
import { jsonPresenter, type Presenter, textPresenter } from './presenter.ts'
import { withProgram } from './program-words.ts'

export interface RunOptions extends Pick<PeerFlags, 'json' | 'quiet' | 'verbose' | 'detach'> {
  readonly command: 'start' | 'join'
  readonly version: string
  /** The shell command that starts this program. */
  readonly program: string
  /** The command that starts this program on another machine. */
  readonly remoteProgram?: string
  /** True if the caller itself chooses and exports the winner of a hyperparameter search (`--search`). */
  readonly concludes?: boolean | undefined
  /** The data folder, if the caller has already opened it. `warnings` holds the warnings from opening that folder. */
  readonly folder?: DaemonOverrides['folder']
  readonly warnings?: readonly PeerEvent[]
}

export type CreateDaemon = (
  settings: PeerSettings,
  overrides: DaemonOverrides,
) => PeerDaemon & Partial<Pick<Launcher, 'rows' | 'detach' | 'handOver'>>

/** Matches the stop reasons that come from `--until`. */
const AT_GOAL = /^(solved|success|reached )/

/** Whether a user is watching at a terminal, and should be told about slow steps such as loading the environment. */
export function isWatched({ json, quiet }: Pick<RunOptions, 'json' | 'quiet'>, io: Io): boolean {
  return io.err.isTerminal && !json && !quiet
}

export async function runDaemon(create: CreateDaemon, settings: PeerSettings, options: RunOptions, io: Io, clock: Clock): Promise<number> {
  const presenter = options.json
    ? jsonPresenter(io)
    : textPresenter(io, clock, {
        quiet: options.quiet,
        isDated: isLaunched(settings.dataDir, io),
        program: options.program,
        status: () => statusOf(daemon),
        launched: () => daemon.rows ?? [],
        greeting: (status, publicTabLink) =>
          greeting({
            ...options,
            ...status,
            version: options.version,
            dataDir: daemon.dataDir ?? '',
            trialEpisodes: (daemon.settings ?? settings).environmentOptions.trialEpisodes,
            isExposed: !(daemon.settings ?? settings).listen.every(isLoopback),
            invitation: tokenToPaste(daemon),
            joinFlags: joinFlags(daemon.settings ?? settings, status.environment),
            // Only a terminal is shown the link with a private swarm's key.
            tabLink: (io.out.isTerminal ? daemon.tabLink : publicTabLink) ?? null,
            // The dashboard's token is printed only to a terminal, because a log file would keep the token.
            dashboard: daemon.dashboard === null ? null : { ...daemon.dashboard, token: io.out.isTerminal ? daemon.dashboard.token : null },
          }),
        afterwards: afterwards(settings.until),
      })
  const doing = (sentence: string) => isWatched(options, io) && presenter.log(`${sentence}\n`)
  const evaluating = (): void => presenter.evaluating()
  const daemon = create(settings, { doing, evaluating, fetchHosts, log: logTo(presenter, options, io), folder: options.folder })
  for (const warning of options.warnings ?? []) presenter.event(warning)
  let errorShown = false
  let isTraining = false
  const leaving = new AbortController()
  let firstSignalMs: number | null = null
  /** Reports the end and exits, for a daemon that hangs while stopping and cannot report that itself. */
  const leaveBehind = (waitedMs = 0): void => {
    if (daemon.owesCheckpoint && waitedMs < LAST_SAVE_MS.all) {
      if (waitedMs === 0) presenter.log('Waiting for the last checkpoint; a second Ctrl-C exits without it.\n')
      releases.push(clock.after(LEAVE_MS, () => leaveBehind(waitedMs + LEAVE_MS)))
      return
    }
    daemon.detach?.()
    const message = 'This peer did not stop in time, so the policy that it ended with is not saved.'
    if (daemon.owesCheckpoint) presenter.event({ event: 'error', code: 'checkpoint_late', message })
    presenter.event({ event: 'stopped', reason: 'interrupted', steps: statusOf(daemon)?.steps ?? 0 })
    io.exit(errorShown || daemon.owesCheckpoint ? FAILURE : DONE)
  }
  /** A start that waits for a check of the environment has nothing to save, and the check may be in a long call. */
  const leaveCheckBehind = (): void => {
    if (!isTraining && settings.hosts === undefined && hasRunningCheck()) leaveBehind()
  }
  /** In a hyperparameter search, the JSON `stopped` event is held back here, so that the search's result is printed before it. */
  const search: { status?: PeerStatus; stopped?: Extract<PeerEvent, { event: 'stopped' }> } = {}
  const releases: (() => void)[] = [
    () => presenter.close(),
    daemon.on((event) => {
      if (event.event === 'error') errorShown = true
      if (event.event === 'listening') isTraining = true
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
        releases.push(clock.after(CHECK_SETTLING_MS, leaveCheckBehind))
        leaving.abort()
      } else if (why !== 'pipe' && why !== 'SIGHUP' && clock.now() - firstSignalMs > SAME_SIGNAL_MS) {
        daemon.detach?.()
        io.exit(FAILURE)
      }
    }),
  ]
  try {
    return await runUntilStopped(daemon, settings.until, leaving.signal, options.detach)
  } catch (error) {
    noteFailure(settings.dataDir, io, error)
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

/**
 * Writes the result of a search that reached its goal. Choosing the winner takes time, so a peer that was interrupted only prints the
 * command that chooses it. A peer that joined the run, such as a launched peer, also only prints that command.
 */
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
    await (await import('./results/search-end.ts')).showResult(folder, settings, advice, options, io)
  else if (!options.json && !options.quiet) io.out.write(`${terminalSafe(withProgram(advice, options.program))}\n`)
}

async function runUntilStopped(daemon: ReturnType<CreateDaemon>, until: Until, leaving: AbortSignal, detach = false): Promise<number> {
  try {
    await daemon.start(leaving)
  } catch (error) {
    if (!leaving.aborted) throw error
    // This emits the `stopped` event.
    await daemon.stop('interrupted')
    return DONE
  }
  const leave = () => void daemon.stop('interrupted')
  if (leaving.aborted) leave()
  else leaving.addEventListener('abort', leave, { once: true })
  if (detach) await daemon.handOver?.()
  const { reason } = await daemon.finished
  // UNSOLVED applies only if a limit was reached before the goal. A stop by signal or command is what the user asked for.
  return (until.kind === 'solved' || until.kind === 'success') && reason.startsWith('reached ') ? UNSOLVED : DONE
}

/**
 * The invite token for the printed `join` command. Null if the token has neither the run's secret nor a swarm key, because an address then
 * serves as well. The token is printed even if the output is piped, because peers are often run under nohup and tee.
 */
function tokenToPaste({ invitation = null }: PeerDaemon): string | null {
  if (invitation === null) return null
  const { secret, swarmKey } = decodeInvitation(invitation)
  return secret === undefined && swarmKey === null ? null : invitation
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
    case 'plateau':
      return 'continuing until evaluations stop improving'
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

/**
 * The daemon for one call of `train`, in Python (cli/attached.ts) or in TypeScript (library/thread).
 *
 * 1. The output has the events of `--json`, and those of `SessionEvent`.
 * 2. The run's policy is chosen as `grapevine export` chooses it (returned.ts).
 * 3. The last and the best checkpoint are exported to `exports/` under their own names, so that their policies load without starting the
 *    environment again. In a search, the best candidate replaces the last checkpoint.
 */

import type { Chosen } from '../../daemon/results/run-policy.ts'
import { nameTask } from '../../envs/identity/python-names.ts'
import { namedSource } from '../../envs/identity/source.ts'
import type { PeerEvent } from '../../observe/events.ts'
import { namesIn } from '../../observe/search/text.ts'
import { eventLine, liveStatus, solvedLine } from '../../observe/terminal/terminal.ts'
import { bringBack } from '../../platform/node/rescue.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { admissionFlags } from '../../settings/machines/commands.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { flagsText } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { applyFinding } from '../../util/findings/apply.ts'
import { listed } from '../../util/listed.ts'
import { systemClock } from '../../util/system-clock.ts'
import { DONE, UNSOLVED } from '../exit.ts'
import type { Context, Io } from '../io.ts'
import { launch } from '../launch.ts'
import { LIVE_PERIOD_MS } from '../limits.ts'
import { EVALUATING } from '../presenter.ts'
import { programOf } from '../program-words.ts'
import type { CreateDaemon } from '../run-daemon.ts'
import { type CopyPlays, compareCopy } from './compared-copy.ts'
import { readTrainConfig } from './config.ts'
import { continuedRun, endedSchedule, requireSameRun } from './continued.ts'
import type { SessionEvent } from './events.ts'
import { callOf, type TrainRequest } from './request.ts'
import type { Returned } from './returned.ts'

type Say = (event: SessionEvent | PeerEvent) => void

/** The events that are also sent as text in a `line` event. */
const SHOWN: readonly PeerEvent['event'][] = ['joined', 'peer', 'evaluation', 'awake', 'note', 'cloned', 'copy']

interface SessionContext extends Context {
  /** Waits for Python's answer to the event `rehearsed`. */
  readonly copyPlays?: () => Promise<CopyPlays | null>
}

/** Trains, and resolves with the exit code. `onReturned` gets the policy to return, unless that cannot be loaded. */
export async function trainSession(
  request: TrainRequest,
  context: SessionContext,
  onReturned?: (returned: Returned) => void,
): Promise<number> {
  const say: Say = (message) => context.io.out.write(`${JSON.stringify(message)}\n`)
  await bringBack(request.dataDir)
  const continued = await continuedRun(request)
  const beside = { algo: request.keywords.algo, registeredId: request.registeredId }
  const config = request.config == null ? null : await readTrainConfig(request.config, request.env, beside)
  const { flags, ignored, implied, steps } = callOf(request, continued, config)
  if (steps !== request.steps) say({ event: 'steps', steps })
  if (ignored.length > 0) say({ event: 'warning', code: 'no_effect', message: `The run that is joined decides ${listed(ignored)}.` })
  const doing = (text: string) => say({ event: 'line', text })
  // Until a daemon exists, only checks of the environment run, and nothing needs to be saved.
  const releaseEarlyExit = context.io.onLeave(() => context.io.exit(DONE))
  let reporter: Reporter | undefined
  let resolved: PeerSettings | undefined
  const around =
    (create: CreateDaemon): CreateDaemon =>
    (settings, overrides) => {
      if (continued !== null && 'newRun' in settings.run) requireSameRun(continued, settings.run.newRun, settings)
      const message = continued === null ? null : endedSchedule(continued)
      const moreSteps = continued === null ? undefined : (steps ?? undefined)
      const own: PeerSettings = request.restarts ? settings : { ...settings, endsAtOutage: true }
      const evaluating = (): void => doing(EVALUATING)
      const daemon = create(own, { ...overrides, doing, evaluating, moreSteps, implied, keepsBest: request.keep === 'best' })
      // The daemon's own listener is added in this turn of the event loop, so that no signal goes unheard.
      queueMicrotask(releaseEarlyExit)
      resolved = settings
      if (message !== null) daemon.on(({ event }) => event === 'listening' && say({ event: 'warning', code: 'schedule_ended', message }))
      reporter = new Reporter(daemon, settings, () => (request.join === null ? null : namedId(request, daemon.settings ?? settings)), say)
      return daemon
    }
  const rehearsed = async (settings: PeerSettings) => {
    if (context.copyPlays === undefined) return
    say({ event: 'rehearsed' })
    const plays = await context.copyPlays()
    const warn = (code: string, message: string) => say({ event: 'warning', code, message })
    if (plays !== null)
      await compareCopy(plays, settings, (code, message) => applyFinding(code, message, { accepted: settings.accept }, warn), doing)
  }
  const command = request.join === null ? 'start' : 'join'
  const code = await launch(command, flags, { ...context, around, rehearsed, doing, concludes: true }).finally(releaseEarlyExit)
  if (reporter?.refusal) throw reporter.refusal
  if (!reporter?.folder || (code !== DONE && code !== UNSOLVED)) return code
  const { folder, searches, summary } = reporter
  const winner = searches ? await winnerOf(folder, resolved!, context.io, say) : null
  const { keepReturned } = await import('./returned.ts')
  const returned = await keepReturned(request, { folder, summary, settings: resolved!, winner }, say)
  if (returned !== null) onReturned?.(returned)
  return code
}

/**
 * The best candidate of a hyperparameter search, however the search ended. Also reports where that candidate's settings were written.
 */
async function winnerOf(folder: string, settings: PeerSettings, io: Io, say: Say): Promise<Chosen> {
  const { concludeSearch, resultLines } = await import('../results/search-end.ts')
  const result = await concludeSearch(folder, settings, io.err)
  for (const text of resultLines(result, programOf(io)).trimEnd().split('\n')) say({ event: 'line', text })
  return result.best
}

/** The id of the environment that a joining peer named, or null for a TypeScript module, whose id the run decides. */
function namedId({ env }: TrainRequest, { modules: [module] }: PeerSettings): string | null {
  if (module === undefined) return env
  return namedSource(env)?.inPython ? nameTask(module) : null
}

/** Sends the caller of `train` the events for its progress display, until the daemon has stopped. */
class Reporter {
  /** The data folder, or null until the daemon has created, resumed or joined a run. */
  folder: string | null = null
  searches = false
  summary: RunSummary | null = null
  refusal: GrapevineError | null = null
  readonly #daemon: ReturnType<CreateDaemon>
  readonly #settings: PeerSettings
  readonly #named: () => string | null
  readonly #say: Say
  /** The notes that came before the daemon was ready. They are shown below the greeting. */
  readonly #earlyNotes: PeerEvent[] = []
  #cancel = () => {}

  constructor(daemon: ReturnType<CreateDaemon>, settings: PeerSettings, named: () => string | null, say: Say) {
    this.#daemon = daemon
    this.#settings = settings
    this.#named = named
    this.#say = say
    daemon.on((event) => this.#take(event))
  }

  #take(event: PeerEvent): void {
    if (event.event === 'listening') this.#ready()
    if (event.event === 'summary') this.summary = event
    if (event.event === 'stopped') this.#cancel()
    if (this.folder === null && event.event === 'note') this.#earlyNotes.push(event)
    if (this.folder === null) return
    if (event.event === 'stopped') this.#progress()
    if (event.event === 'warning' && event.code === 'saved_elsewhere') {
      this.folder = this.#daemon.rescuedIn!
      this.#say({ event: 'moved', dataDir: this.folder })
    }
    const nameOf = (peer: string) => namesIn(this.#daemon.status())(peer)
    const shown = SHOWN.includes(event.event) ? eventLine(event, nameOf) : null
    const text = event.event === 'solved' ? solvedLine(event, this.#daemon.status().environment, '') : shown
    if (text !== null) this.#say({ event: 'line', text })
  }

  #ready(): void {
    const { dataDir, attributesName, dashboard, invitation = null, tabLink = null } = this.#daemon
    const { run, environment, algorithm, steps, search, choice, kernels, machine } = this.#daemon.status()
    const plain = (id: string) => id.replace(/^gym:/, '').toLowerCase()
    const named = this.#named()
    if (named !== null && plain(named) !== plain(environment)) {
      const message = `Cannot take part in this run: it trains ${environment}, and the environment here is ${named}; give the run's.`
      this.refusal = new GrapevineError('cannot_join', 'local', message)
      void this.#daemon.stop('failed')
      return
    }
    this.folder = dataDir
    this.searches = search !== undefined
    const joining = invitation && flagsText({ join: invitation, ...admissionFlags(this.#daemon.settings ?? this.#settings) })
    this.#say({
      event: 'ready',
      run,
      environment,
      algorithm,
      steps,
      dataDir: dataDir!,
      attributesName: attributesName!,
      dashboard: dashboard?.url ?? null,
      invitation,
      joining,
      tabLink,
    })
    if (choice !== undefined) this.#say({ event: 'line', text: `Using ${choice.algorithm}: ${choice.settings}.` })
    if (choice?.observation !== undefined) this.#say({ event: 'line', text: `Observation: ${choice.observation}.` })
    if (choice?.schedule !== undefined) this.#say({ event: 'line', text: `Schedule: ${choice.schedule}.` })
    if (machine !== undefined) this.#say({ event: 'line', text: `Machine: ${machine.summary}.` })
    if (kernels?.fixable) this.#say({ event: 'line', text: `Kernels: ${kernels.summary}.` })
    for (const note of this.#earlyNotes) this.#take(note)
    const tick = () => {
      this.#progress()
      this.#cancel = systemClock.after(LIVE_PERIOD_MS, tick)
    }
    tick()
  }

  #progress(): void {
    const status = this.#daemon.status()
    const { steps, updates, episodes, returnMean, returnBound, successRate, info, infoSums, swarm, totalSteps = 0 } = status
    const { until } = this.#settings
    const totalLeft = 'total' in until ? until.total - totalSteps : null
    this.#say({
      event: 'progress',
      steps,
      updates,
      episodes,
      returnMean,
      returnBound,
      successRate,
      info,
      infoSums,
      swarm,
      totalLeft,
      attributeCalls: this.#daemon.attributeCalls ?? 0,
      peers: liveStatus(status).peers,
    })
  }
}

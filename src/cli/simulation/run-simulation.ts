/**
 * Runs one simulation in the foreground. It prints JSON lines for a program, a progress bar on a terminal, or a plain line every 5 s
 * elsewhere, and a table at the end. A signal ends it after the current round, and the summary then covers the completed rounds.
 */

import { once } from 'node:events'
import { namedSource } from '../../envs/identity/source.ts'
import { plural, terminalSafe } from '../../observe/format.ts'
import { type SimulationReport, simulationPage } from '../../observe/reports/simulation-page.ts'
import { SearchHistory } from '../../observe/search/history.ts'
import { type AttackersNoticed, simulationLine, simulationTable } from '../../observe/terminal/simulation-text.ts'
import { ownEnvironment } from '../../platform/node/preflight/own-environment.ts'
import { readTextFile } from '../../platform/node/text-file.ts'
import { DONE } from '../../session/exit.ts'
import { type Context, colourOn, type Io } from '../../session/io.ts'
import { LIVE_PERIOD_MS, PLAIN_PERIOD_MS } from '../../session/limits.ts'
import { graphNote, withPartnerGraph } from '../../session/partner-graph.ts'
import { surveyedSimulation } from '../../session/simulation.ts'
import { earlyOptions } from '../../settings/assignments.ts'
import { type Fault, told } from '../../settings/faults.ts'
import { readHttp } from '../../settings/readers.ts'
import type { SimulatedNode } from '../../sim/node.ts'
import { resolveSimulation, type SimulateFlags, type SimulateSettings } from '../../sim/options.ts'
import { followingSearch } from '../../sim/searched.ts'
import { type NodeEvent, runSimulation, type SimulationHooks, type SimulationResult } from '../../sim/simulate.ts'
import { messageOf } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { OutputFlag } from '../output-flag.ts'
import { pageParts } from '../pages/page-parts.ts'
import type { watchSimulation } from './watched-simulation.ts'

const SIMULATION_REPORT = { what: 'report of a simulation', mark: /content="Grapevine simulation"/ }

export interface PrintOptions {
  readonly json: boolean
  readonly verbose: boolean
  /** The path of the HTML report, or null for none. */
  readonly report: string | null
  /** The address at which to serve a live dashboard, or null for no dashboard. */
  readonly http: string | null
}

export async function simulateInForeground(flags: SimulateFlags, options: PrintOptions, { io, version }: Context): Promise<number> {
  const { json, report } = options
  const faults: Fault[] = []
  const address = pageAddress(options.http, faults)
  const isCustom = typeof flags.env === 'string' && namedSource(flags.env) !== null
  const own = await ownEnvironment(flags.env, isCustom ? earlyOptions([flags.set], flags.env) : {}).catch(told(faults, ['env']))
  const env = own === null ? flags.env : own.id
  const given = (await withPartnerGraph(flags, graphNote(io, options)).catch(told(faults, ['partner']))) ?? flags
  const asked = resolveSimulation({ ...given, env, scenario: await readScenarioFile(flags.scenario, faults) }, faults)
  const settings = await surveyedSimulation(asked, own?.module)
  const leaving = new AbortController()
  const leave = () => {
    leaving.abort()
    page?.resume()
  }
  const announce = (opened: PageOpened) => io.out.write(json ? listeningLine(opened) : pageLines(opened, io))
  // The HTTP server is imported only if a dashboard was requested.
  const page = address === null ? null : (await import('./watched-simulation.ts')).watchSimulation(settings, address, leave, announce)
  let signals = 0
  const release = io.onLeave(() => {
    if (++signals > 1) io.exit(DONE)
    leave()
  })
  const startedAtMs = systemClock.now()
  const noticed = attackersNoticed(settings)
  const shown: SimulationHooks = json ? jsonLineHooks(io, options.verbose) : { onRound: progressShown(settings, io, startedAtMs) }
  const reportFile = report === null ? null : new OutputFlag(SIMULATION_REPORT, '--report', report)
  try {
    await reportFile?.check()
    const search = new SearchHistory()
    const following = report !== null && searches(settings) ? followingSearch(search) : {}
    const result = await runSimulation(settings, page?.hooks ?? {}, { ...shown, signal: leaving.signal }, noticed.hooks, following)
    page?.end(result.summary.rounds)
    const { summary, missedFaults, warnings } = result
    if (json) {
      for (const warning of warnings) io.out.write(`${JSON.stringify({ event: 'warning', ...warning, seconds: summary.virtualSeconds })}\n`)
      io.out.write(`${JSON.stringify({ ...summary, ...(settings.scenario.length > 0 && { faults: result.faults, missedFaults }) })}\n`)
    } else {
      if (io.out.isTerminal) io.out.write('', { erase: 1 })
      const table = simulationTable(summary, result.curves, systemClock.now() - startedAtMs, noticed.soFar(), searches(settings))
      io.out.write(`${table.join('\n')}\n`)
      for (const { message } of warnings) io.err.write(`warning: ${terminalSafe(message)}\n`)
    }
    if (report !== null) await reportFile?.write(simulationPage(simulationReport(settings, result, version), search.all, await pageParts()))
    if (page !== null && !json && io.out.isTerminal && !leaving.signal.aborted) {
      io.out.write('The page stays until Ctrl-C.\n')
      await once(leaving.signal, 'abort')
    }
    return DONE
  } finally {
    await page?.close()
    release()
  }
}

function searches({ peer }: SimulateSettings): boolean {
  return peer.run.newRun.search !== undefined
}

/** Parses `--http`. Returns null if it was not given or is invalid, and in the latter case adds to `faults`. */
function pageAddress(given: string | null, faults: Fault[]): { readonly host: string; readonly port: number } | null {
  if (given === null) return null
  const read = readHttp(given)
  if ('value' in read) return read.value
  faults.push({ code: 'usage', message: `--http ${read.fault}.` })
  return null
}

type PageOpened = Parameters<Parameters<typeof watchSimulation>[3]>[0]

/** A `listening` event like a daemon's. It has no addresses, because a simulated peer cannot be dialled. */
function listeningLine({ url, peer, run }: PageOpened): string {
  return `${JSON.stringify({ event: 'listening', addresses: [], peer, run, http: url })}\n`
}

/** The lines that announce the dashboard. Its access token is printed only to a terminal, because a log file would keep the token. */
function pageLines({ url, token }: PageOpened, { out }: Io): string {
  return `  dashboard    ${url}\n${out.isTerminal ? `  its token    ${token}\n` : ''}`
}

function jsonLineHooks(io: Io, verbose: boolean): SimulationHooks {
  return {
    onEvent: (event) => {
      if (event.event !== 'mix' || verbose) io.out.write(`${JSON.stringify(event)}\n`)
    },
    onFault: (record) => io.out.write(`${JSON.stringify({ event: 'fault', ...record })}\n`),
  }
}

/**
 * Counts the messages that honest peers refuse or leave out of their average, and the honest peers that mute (stop listening to) another
 * peer. The attackers are the peers with the highest numbers.
 */
function attackersNoticed({ hostile, nodes }: SimulateSettings) {
  let refused = 0
  const muting = new Set<number>()
  let swarm: readonly SimulatedNode[] = []
  let leftOut = 0
  const hooks: SimulationHooks = {
    onSwarm: (all) => {
      swarm = all
    },
    onRound: () => {
      const records = swarm.flatMap(({ id, honest }) =>
        honest ? [] : swarm.map((node) => (node.honest ? node.peer?.remotes.get(id) : undefined)),
      )
      leftOut = records.reduce((sum, record) => sum + (record?.refusals.get('left_out') ?? 0), 0)
    },
    onEvent: (event: NodeEvent): void => {
      if (hostile === null || event.node >= nodes - hostile.count) return
      if (event.event === 'refused') refused++
      if (event.event === 'warning' && event.code === 'muted') muting.add(event.node)
    },
  }
  return {
    hooks,
    soFar: (): AttackersNoticed | null => (hostile === null ? null : { ...hostile, refused, leftOut, mutedBy: muting.size }),
  }
}

/** Returns a hook that shows a progress bar on a terminal, and elsewhere prints a plain line now and then. */
function progressShown(settings: SimulateSettings, io: Io, startedAtMs: number): NonNullable<SimulationHooks['onRound']> {
  let shownAtMs = startedAtMs
  return (round, curves) => {
    const nowMs = systemClock.now()
    if (nowMs - shownAtMs < (io.out.isTerminal ? LIVE_PERIOD_MS : PLAIN_PERIOD_MS)) return
    shownAtMs = nowMs
    const elapsedMs = nowMs - startedAtMs
    const line = simulationLine({
      round,
      rounds: settings.rounds,
      searches: searches(settings),
      curves,
      elapsedMs,
      columns: io.out.columns,
      bar: io.out.isTerminal,
    })
    if (io.out.isTerminal) io.out.write(line, { erase: 1, colour: colourOn(io, 'dim') })
    else io.out.write(`${line}\n`)
  }
}

async function readScenarioFile(path: unknown, faults: Fault[]): Promise<{ readonly name: string; readonly text: string } | undefined> {
  if (typeof path !== 'string') return undefined
  try {
    return { name: path, text: await readTextFile(path) }
  } catch (error) {
    faults.push({
      code: 'scenario',
      message: `Cannot read the scenario ${path}: ${messageOf(error)}.`,
    })
    return undefined
  }
}

function simulationReport(settings: SimulateSettings, result: SimulationResult, version: string): SimulationReport {
  const { nodes, mode, learning, peer } = settings
  const { strategy, codec } = result.averaging
  const { environment, algorithm, seed } = peer.run.newRun
  const title = learning ? `${environment} with ${algorithm}` : `Averaging alone, ${result.summary.nodes} replicas`
  const how = mode === 'lockstep' ? 'in lock step' : 'free running'
  const subtitle = `${plural(nodes, 'peer')} ${how}, ${searches(settings) ? 'searching' : `strategy ${strategy}, codec ${codec}`}, seed ${seed}`
  return { ...result, title, subtitle, axis: mode === 'lockstep' ? 'rounds' : 'seconds', version }
}

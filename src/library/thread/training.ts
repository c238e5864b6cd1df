/**
 * Carries out one call of `train` in the library's worker thread. It runs the same session as Python's `train` (session/train).
 */

import type { HostEvent, PeerEvent } from '../../observe/events.ts'
import { terminalSafe } from '../../observe/format.ts'
import { missingOf } from '../../observe/terminal/host-status.ts'
import type { PolicyFile } from '../../ports/policy.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { DONE, UNSOLVED } from '../../session/exit.ts'
import type { Io, Output } from '../../session/io.ts'
import { programOf, withProgram } from '../../session/program-words.ts'
import type { SessionEvent } from '../../session/train/events.ts'
import type { TrainRequest } from '../../session/train/request.ts'
import type { Returned } from '../../session/train/returned.ts'
import { trainSession } from '../../session/train/session.ts'
import { summaryOfPolicy } from '../../session/train/summary.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { Notice } from './protocol.ts'

export interface Trained {
  readonly policy: PolicyFile
  readonly summary: RunSummary
  /** The folder that holds the policy. */
  readonly dataDir: string
  /** True if a step or time limit ended training before the goal of `until` was reached. */
  readonly isUnsolved: boolean
}

/** The summary that is used if the daemon gave none, because it was stopped in its first rollout. */
const UNTRAINED: RunSummary = {
  ...{ source: 'training', mean: null, std: null, episodes: 0, randomMean: null, constantMean: null, learned: null, improving: null },
  ...{ steps: 0, peerSteps: [], reason: 'stopped', lines: ['Training was stopped in its first rollout, so the policy may be untrained.'] },
}

/** Trains in this thread and passes events to `say`. Resolves with null if `leaving` aborted before training began. */
export async function trainHere(request: TrainRequest, leaving: AbortSignal, say: (notice: Notice) => void): Promise<Trained | null> {
  const seen: { folder?: string; summary?: RunSummary; error?: GrapevineError; returned?: Returned } = {}
  const take = (event: PeerEvent | SessionEvent): void => {
    if (event.event === 'ready' || event.event === 'moved') seen.folder = event.dataDir
    if (event.event === 'summary') seen.summary = withoutName(event)
    if (event.event === 'error') seen.error ??= new GrapevineError(event.code, 'local', event.message)
    say({ event })
  }
  // If the daemon is slow to stop, the session calls `io.exit`, which resolves this promise. The last checkpoint is then used, while the
  // daemon is still closing its environments.
  const exited = Promise.withResolvers<number>()
  const warn = (remark: string): void => say({ remark })
  const io = ioOf(take, warn, leaving, exited.resolve)
  const session = trainSession(request, { io, version: '' }, (returned) => Object.assign(seen, { returned }))
  const code = await Promise.race([session, exited.promise])
  const { folder, summary = UNTRAINED, error } = seen
  if (code !== DONE && code !== UNSOLVED) {
    if (folder !== undefined && 'hosts' in request.keywords) await stopHosts(folder, warn)
    throw error ?? new GrapevineError('failed', 'local', 'Training failed, and the daemon gave no reason.')
  }
  if (folder === undefined) return null
  const [{ policyFileOf }, { loadReturned }] = await Promise.all([import('../results.ts'), import('../../session/train/returned.ts')])
  const { chosen, policy } = seen.returned ?? (await loadReturned(request, { folder, summary }, take))
  return {
    policy: policyFileOf(policy),
    summary: summaryOfPolicy(policy.facts, chosen, summary),
    dataDir: folder,
    isUnsolved: code === UNSOLVED,
  }
}

function withoutName({ event: _, ...summary }: Extract<PeerEvent, { event: 'summary' }>): RunSummary {
  return summary
}

/** Stops the peers that were launched on `hosts`, which would otherwise keep running after the daemon has failed. */
async function stopHosts(folder: string, warn: (remark: string) => void): Promise<void> {
  const { stopAll } = await import('../../launch/stop-all.ts')
  const tellFailure = ({ host, state, message }: HostEvent): void => {
    if (state === 'failed') warn(terminalSafe(`host ${host}: ${message}`))
  }
  try {
    const { results } = await stopAll(folder, { command: process.env.GRAPEVINE_SSH }, tellFailure)
    for (const { host, problem } of missingOf(results)) warn(terminalSafe(`host ${host}: ${problem}`))
  } catch (error) {
    warn(terminalSafe(withProgram(messageOf(error), programOf(process))))
  }
}

function ioOf(take: (event: PeerEvent | SessionEvent) => void, warn: (remark: string) => void, leaving: AbortSignal, exit: Io['exit']): Io {
  const output = (takeLine: (line: string) => void): Output => ({
    write(text) {
      for (const line of text.split('\n')) if (line !== '') takeLine(line)
    },
    isTerminal: false,
    columns: Number.POSITIVE_INFINITY,
  })
  return {
    out: output((line) => take(JSON.parse(line))),
    err: output((line) => warn(line.replace(/^grapevine: /, ''))),
    env: process.env,
    droppedWrites: () => 0,
    onLeave(listener) {
      const leave = (): void => listener('SIGINT')
      if (leaving.aborted) queueMicrotask(leave)
      leaving.addEventListener('abort', leave)
      return () => leaving.removeEventListener('abort', leave)
    },
    exit,
  }
}

/** Terminal text about the machines of `--hosts`: a table of their peers, what went wrong, and which hosts could not be reached. */
import type { HostStatus } from '../../ports/hosts.ts'
import type { PeerDescription, RunDescription } from '../../ports/ledger.ts'
import { listed } from '../../util/listed.ts'
import { duration, terminalSafe } from '../format.ts'
import { runTable, warningLines } from './run-text.ts'

/** The table of the run's peers, with what their hosts say about those that were launched. */
export function hostStatusText(run: RunDescription, hosts: readonly HostStatus[]): string[] {
  const launched = hosts.flatMap(({ peers, problem }) => peers.map((peer) => ({ ...peer, problem })))
  const stateOf = ({ id, name, state: described }: PeerDescription): string => {
    const onHost = launched.find((peer) => peer.id === id && peer.name === name)
    if (onHost === undefined || described === 'paused' || described === 'running')
      return onHost?.state === 'starting' ? 'starting' : described
    const { state, cause, problem } = onHost
    const why = state === 'stopped' && cause !== null && cause !== 'interrupted' ? ` (${cause})` : ''
    return problem === null ? state + why : `unknown (was ${state})`
  }
  const empty = hosts
    .filter(({ host, peers }) => peers.length === 0 && !run.peers.some(({ name }) => name === host))
    .map(({ host, problem, failure }) => [host, problem !== null ? 'unknown' : failure !== null ? 'failed' : 'not started'] as const)
  return [...runTable(run, stateOf, empty), ...warningLines(run), ...troubleLines(hosts)]
}

function troubleLines(hosts: readonly HostStatus[]): string[] {
  const lines = hosts.flatMap(({ host, peers, failure }) => [
    ...(failure === null ? [] : [`host ${host} failed: ${failure}`]),
    ...peers.flatMap(({ name, state, cause, exceptions }) =>
      state === 'failed' ? `peer ${name} failed: ${cause}` : exceptions.map(({ message }) => `peer ${name}: ${message}`),
    ),
  ])
  const answering = hosts.flatMap(({ peers, problem }) => (problem === null ? peers : []))
  for (const { name, state, cause } of answering) if (state === 'frozen') lines.push(`peer ${name} is frozen: ${cause}`)
  const idle = hosts.filter(({ peers }) => peers.length > 0 && peers.every((peer) => peer.state === 'stopped' && peer.steps === 0))
  return [...lines, ...(idle.length === 0 ? [] : [idleText(idle.map(({ host }) => host))])]
    .flatMap((line) => line.split(/\n(?= )/))
    .map(terminalSafe)
}

export function idleText(hosts: readonly string[]): string {
  return `No steps came from ${listed(hosts)}: the run ended before the peers there trained, or they had failed or reached their goal. A host takes some seconds to start, so it helps only longer runs.`
}

export function missingOf(hosts: readonly HostStatus[]): HostStatus[] {
  return hosts.filter(({ problem }) => problem !== null)
}

/** The closing line of an incomplete result. Empty if every host answered. */
export function missingLines(hosts: readonly HostStatus[]): string[] {
  const age = (seconds: number | null) => (seconds === null ? 'nothing of it is here' : `what is here of it is ${duration(seconds)} old`)
  const clauses = missingOf(hosts).map(({ host, ageSeconds }) => `host ${terminalSafe(host)} could not be asked, and ${age(ageSeconds)}`)
  return clauses.length === 0 ? [] : [`Incomplete: ${clauses.join('; ')}.`]
}

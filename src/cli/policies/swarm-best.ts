/** `--of swarm`: the best policy of each trusted peer and this folder's own play the same episodes, and the one with the highest mean return wins. */
import { stat } from 'node:fs/promises'
import { fetchSwarmPolicies } from '../../daemon/swarm-policies.ts'
import { createEngine } from '../../engines/create.ts'
import { infoMetrics } from '../../envs/infos/metrics.ts'
import type { EvaluationOptions } from '../../learn/evaluate/evaluate.ts'
import { count, duration, harmless, mean, peerLabel, percent, plural } from '../../observe/format.ts'
import { table } from '../../observe/terminal/status-text.ts'
import { systemClock } from '../../platform/node/clock.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import { registerSavedNetwork } from '../../platform/node/modules/own-network.ts'
import { evaluatePolicy, type PolicyEvaluation } from '../../policies/evaluate-policy.ts'
import type { EnvironmentChoice } from '../../policies/files/played-environment.ts'
import { loadKeptPolicies, type SavedPolicy } from '../../policies/files/saved-policy.ts'
import type { InfoMetrics } from '../../ports/info.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Output } from '../io.ts'
import type { RunAt } from '../runs/choice.ts'
import { hinted, reportedPlay, savedPolicy } from './saved.ts'

/** One peer, as `--json` gives it; the numbers are null where there is no policy of it. */
interface PeerResult extends InfoMetrics {
  readonly peer: string
  readonly name: string | null
  /** `kept`: from an earlier fetch, `ageSeconds` ago. */
  readonly source: 'own' | 'fetched' | 'kept' | null
  readonly ageSeconds: number | null
  /** Why it was not fetched now, or cannot be used. */
  readonly problem: string | null
  readonly version: number | null
  readonly mean: number | null
  readonly deviation: number | null
}

interface SwarmBest {
  /** As it was trained, and as it is played here. */
  readonly policy: SavedPolicy
  readonly played: SavedPolicy
  readonly differences: readonly string[]
  readonly evaluation: PolicyEvaluation
  /** The best first. */
  readonly peers: readonly PeerResult[]
  /** The same for a person, in lines. */
  readonly table: string
}

/** `network`: the value of `--network`. Throws `usage` unless `at` is in a data folder, and what loading and playing its own policy throws. */
export async function bestOfSwarm(
  at: RunAt,
  choice: EnvironmentChoice,
  network: string | null,
  how: EvaluationOptions,
  err: Pick<Output, 'write'>,
): Promise<SwarmBest> {
  const { path, run } = at
  if ((await stat(path).catch(() => null))?.isDirectory() === false)
    throw new GrapevineError(
      'usage',
      'local',
      `--of swarm needs the data folder of a peer, and ${path} is a file; leave --of out to use it.`,
    )
  const own = await savedPolicy(at, 'best', choice, err)
  const { played: ownPlayed, differences } = await reportedPlay(own, choice, err)
  const { environment } = ownPlayed.facts
  const engine = await createEngine(await registerSavedNetwork(own.facts.network, network), { deterministic: true })
  const { fetched, failure } = await fetchSwarmPolicies(path, run)
  if (failure !== null) err.write(`grapevine: The other peers cannot be asked, so the policies kept from them are used. ${failure}\n`)
  const kept = await loadKeptPolicies(path, choice, run)
  if (kept.peers.length === 0) err.write(`grapevine: ${path} knows no trusted peer of this run, so its own best policy is the only one.\n`)
  const entries = [
    { policy: own, peer: own.checkpoint!.peer, name: kept.name, source: 'own' as const, ageSeconds: null, problem: null },
    ...kept.peers.map(({ id, name, policy, problem, fetchedAtUnixSeconds }) => {
      const source = policy === null ? null : fetched[id] === null ? ('fetched' as const) : ('kept' as const)
      const ageSeconds = source === 'kept' ? Math.max(0, systemClock.unixSeconds() - fetchedAtUnixSeconds!) : null
      return { policy, peer: id, name, source, ageSeconds, problem: problem ?? fetched[id] ?? null }
    }),
  ]
  const results = []
  for (const { policy, ...entry } of entries) {
    const played = policy === null ? null : { ...policy, facts: { ...policy.facts, environment } }
    const evaluation = played === null ? null : await hinted(() => interruptible(() => evaluatePolicy(played, engine, how)))
    const numbers = { version: policy?.facts.version ?? null, mean: evaluation?.mean ?? null, deviation: evaluation?.deviation ?? null }
    results.push({ policy, played, evaluation, row: { ...entry, ...numbers, ...infoMetrics(evaluation ?? {}) } })
  }
  // A tie goes to the policy that has learned more.
  results.sort(({ row: a }, { row: b }) => rank(b) - rank(a) || (b.version ?? -1) - (a.version ?? -1))
  const { policy, played, evaluation, row } = results[0]!
  const from = `peer ${peerLabel({ id: row.peer, name: row.name ?? undefined })}`
  const peers = results.map((result) => result.row)
  const best = { ...policy!, facts: { ...policy!.facts, returnMean: row.mean }, from }
  return { policy: best, played: { ...played!, from }, differences, evaluation: evaluation!, peers, table: tableOf(peers) }
}

function rank({ mean: value }: PeerResult): number {
  return value !== null && Number.isFinite(value) ? value : -Number.MAX_VALUE
}

function tableOf(peers: readonly PeerResult[]): string {
  const ofSuccess = <T>(cell: T) => (peers.some(({ successRate }) => successRate !== undefined) ? [cell] : [])
  const rows = peers.map((row) => {
    const { peer: id, name } = row
    const isShared = name !== null && peers.filter((other) => other.name === name).length > 1
    const label = peerLabel({ id, name: name ?? undefined }) + (isShared ? ` ${peerLabel({ id })}` : '')
    const returned = row.mean === null ? '-' : `${mean(row.mean)} ± ${mean(row.deviation)}`
    return [
      label,
      count(row.version),
      returned,
      ...ofSuccess(row.successRate === undefined ? '-' : percent(row.successRate)),
      sourceText(row),
    ]
  })
  const head = ['PEER', 'VERSION', 'RETURN', ...ofSuccess('SUCCESS'), 'POLICY']
  return `${table([head, ...rows], [false, true, true, ...ofSuccess(true), false]).join('\n')}\n`
}

function sourceText({ source, ageSeconds, problem }: PeerResult): string {
  if (source === 'own' || source === 'fetched') return source === 'own' ? "this folder's" : 'fetched now'
  const age = (seconds: number) => (seconds < 60 ? plural(seconds, 'second') : duration(seconds))
  const what = source === 'kept' ? `fetched ${age(ageSeconds!)} ago` : 'none'
  return problem === null ? what : `${what}; ${harmless(problem)}`
}

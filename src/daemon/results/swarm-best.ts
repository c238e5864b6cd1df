/**
 * Finds the best policy in a data folder. The folder's own policy and the policies stored from trusted peers play the same episodes, and
 * the highest mean return wins. In a hyperparameter search, every candidate of each peer plays. Identical policies play only once.
 */

import { infoMetrics } from '../../envs/infos/metrics.ts'
import { peerLabel } from '../../observe/format.ts'
import type { Fetched } from '../../peer/policies/kept.ts'
import { systemClock } from '../../platform/node/clock.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import type { StatedEnvironment } from '../../ports/files.ts'
import type { InfoMetrics } from '../../ports/info.ts'
import type { SearchValues } from '../../ports/search-space.ts'
import { engineFor, evaluatePolicy, type PolicyEvaluation, type PolicyPlay } from '../../saved/evaluate-policy.ts'
import { playedHere } from '../../saved/played-environment.ts'
import { haveSameWeights, type RunCheckpoint } from '../../saved/run-checkpoints.ts'
import { loadSwarmPolicies, type SavedPolicy, type SwarmPolicies } from '../../saved/saved-policy.ts'
import { messageOf } from '../../util/errors.ts'
import { storedEvalEnv } from '../eval-env/stored.ts'
import { bestOf, withLocalOptions } from './comparison.ts'
import type { RunRequest } from './run-policy.ts'

/** The result of one peer or search candidate, as `--json` prints it. The numbers are null if its policy is unavailable. */
export interface PeerResult extends InfoMetrics {
  readonly peer: string
  readonly name: string | null
  /** Where the policy came from. `kept` means an earlier fetch, `ageSeconds` ago. */
  readonly source: 'own' | 'fetched' | 'kept' | null
  readonly ageSeconds: number | null
  /** Why the policy was not fetched just now, or cannot be used. */
  readonly problem: string | null
  readonly version: number | null
  readonly mean: number | null
  readonly deviation: number | null
  /** In a search: the candidate's number on its peer, the training steps of its weights, and its last hyperparameter values. */
  readonly member?: number
  readonly steps?: number
  readonly values?: SearchValues
}

export interface SwarmBest {
  /** The winner, twice: `policy` has the environment in which it was trained, and `played` has the environment of this comparison. */
  readonly policy: SavedPolicy
  readonly played: SavedPolicy
  readonly evaluation: PolicyEvaluation
  /** The results, best first. */
  readonly peers: readonly PeerResult[]
}

/** Loads the best policy of each peer whose results are in the data folder. Peers with the same saved policies share one comparison. */
export function swarmPolicies(request: RunRequest): Promise<SwarmPolicies> {
  const decided: { readonly among: readonly RunCheckpoint[]; readonly winner: number }[] = []
  return loadSwarmPolicies(request.path, request.choice ?? {}, request.run ?? '', async (contenders) => {
    const known = decided.find(
      ({ among }) => among.length === contenders.length && among.every((one, i) => haveSameWeights(one, contenders[i]!)),
    )
    if (known !== undefined) return contenders[known.winner]!
    const best = await bestOf(contenders, { ...request, isAsked: true })
    decided.push({ among: contenders, winner: contenders.findIndex(({ file }) => file === best.file) })
    return best
  })
}

/** The run's evaluation environment, or else the environment that the request names. */
async function choosingEnvironment(own: SavedPolicy, { path, choice = {}, warn }: RunRequest): Promise<StatedEnvironment> {
  const stored = await storedEvalEnv(path, own.facts.run).catch((error: unknown) => {
    warn(`The policies are compared without the run's evaluation environment. ${messageOf(error)}`)
    return null
  })
  const chosen =
    stored?.id === undefined ? { ...choice, options: { ...choice.options, ...stored?.options } } : withLocalOptions(stored, choice)
  return playedHere(own, chosen, true).played.facts.environment
}

/**
 * Evaluates all policies in `kept` and returns the best. In a search, the folder's candidates play in place of its own policy. `named`
 * replaces the environment in which they would otherwise play. Passes on errors from playing.
 */
export async function playSwarm(
  kept: SwarmPolicies,
  fetched: Fetched,
  request: RunRequest,
  how: PolicyPlay,
  named?: StatedEnvironment,
): Promise<SwarmBest> {
  const { own } = kept
  const environment = named ?? (await choosingEnvironment(own, request))
  const engine = await engineFor(own.facts, request.network)
  const ofOwn = { peer: own.checkpoint!.peer, name: kept.name, source: 'own' as const, ageSeconds: null, problem: null }
  // The folder of a peer that launched others with `--hosts` and only observed may still hold the untrained network, which is left out.
  const isUntrained = kept.isLauncher && own.facts.version === 0 && kept.peers.some(({ policies }) => policies.length > 0)
  const entries = [
    ...(kept.members.length > 0 ? kept.members : isUntrained ? [] : [own]).map((policy) => ({ policy, ...ofOwn })),
    ...kept.peers.flatMap(({ id, name, policies, problem, fetchedAtUnixSeconds }) => {
      const source = policies.length === 0 ? null : fetched[id] === null ? ('fetched' as const) : ('kept' as const)
      const ageSeconds = source === 'kept' ? Math.max(0, systemClock.unixSeconds() - fetchedAtUnixSeconds!) : null
      const entry = { peer: id, name, source, ageSeconds, problem: problem ?? fetched[id] ?? null }
      return (policies.length === 0 ? [null] : policies).map((policy) => ({ policy, ...entry }))
    }),
  ]
  const all = entries.flatMap(({ policy }) => policy ?? [])
  const policies = all.filter((policy, i) => all.findIndex((other) => areEqual(policy, other)) === i)
  const here = (policy: SavedPolicy): SavedPolicy => ({ ...policy, facts: { ...policy.facts, environment } })
  const evaluations = policies.map((policy, i) => {
    const play: PolicyPlay = { ...how, progress: (now) => how.progress?.(now, `policy ${i + 1} of ${policies.length}`) }
    return interruptible(() => evaluatePolicy(here(policy), engine, play))
  })
  const results = entries.map(({ policy, ...entry }) => {
    const evaluation = policy && evaluations[policies.findIndex((other) => areEqual(policy, other))]!
    const numbers = { version: policy?.facts.version ?? null, mean: evaluation?.mean ?? null, deviation: evaluation?.deviation ?? null }
    const row: PeerResult = { ...entry, ...numbers, ...policy?.searchCandidate, ...infoMetrics(evaluation ?? {}) }
    return { policy, evaluation, row }
  })
  // A tie goes to the policy with more training steps or updates.
  const learned = ({ steps, version }: PeerResult) => steps ?? version ?? -1
  results.sort(({ row: a }, { row: b }) => rank(b) - rank(a) || learned(b) - learned(a))
  const { policy, evaluation, row } = results[0]!
  const from = `${row.member === undefined ? '' : `member ${row.member} of `}peer ${peerLabel({ id: row.peer, name: row.name ?? undefined })}`
  const best = { ...policy!, facts: { ...policy!.facts, returnMean: row.mean }, from }
  return { policy: best, played: { ...here(policy!), from }, evaluation: evaluation!, peers: results.map((result) => result.row) }
}

/**
 * Whether two policies have the same parameters and the same amount of training. Only the first of such policies is played, and it also
 * wins their tie.
 */
function areEqual(a: SavedPolicy, b: SavedPolicy): boolean {
  const learned = ({ searchCandidate, facts }: SavedPolicy): number => searchCandidate?.steps ?? facts.version
  return learned(a) === learned(b) && a.parameters.every((value, i) => Object.is(value, b.parameters[i]))
}

function rank({ mean }: PeerResult): number {
  return mean !== null && Number.isFinite(mean) ? mean : -Number.MAX_VALUE
}

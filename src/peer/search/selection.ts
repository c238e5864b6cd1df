/**
 * Selection between the peers of a hyperparameter search. If other peers' claims (their reported scores) show that a local candidate
 * (`member` in the code) is behind, a better candidate is downloaded and the learner evaluates it. The learner keeps training during the
 * download. A peer whose claim proves false is excluded for a while: its candidates are neither copied nor used for ranking.
 *
 * A learner is `holding` while it is paused.
 */
import { nominees, turnSteps } from '../../learn/search/rule.ts'
import type { PeerId } from '../../ports/network.ts'
import type { CandidateState } from '../../ports/search.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { PeerContext } from '../membership/context.ts'
import type { Claims } from './claims.ts'
import { BARRED_SELECTIONS, CHECKS_PER_SCORE, MAX_CLAIMANTS, MOST_DOUBLINGS } from './limits.ts'
import { downloadCandidate } from './transfer.ts'

/** The download errors that are not held against the other peer. */
const MISHAPS = ['gone', 'timeout', 'reset', 'closed', 'relayed', 'refused']

export class Selection {
  readonly #context: PeerContext
  readonly #claims: Claims
  readonly #horizonSteps: number
  /** For each local candidate: the peers that it has checked since its score at `steps`. */
  readonly #asked = new Map<number, { readonly steps: number; readonly peers: PeerId[] }>()
  /** The excluded peers. Each stays excluded until this peer has made `untilSteps` steps; `times` counts its offences. */
  readonly #barred = new Map<PeerId, { readonly untilSteps: number; readonly times: number }>()
  readonly counters = { searchChecks: 0, searchClaimsFailed: 0, searchDownloadsFailed: 0 }

  constructor(context: PeerContext, claims: Claims, horizonSteps: number) {
    this.#context = context
    this.#claims = claims
    this.#horizonSteps = horizonSteps
  }

  /** Runs checks until no local candidate has any left to make. */
  async run(): Promise<void> {
    for (let next = this.#next(); next !== null && !this.#context.signal.aborted; next = this.#next()) {
      const { member, other, claim } = next
      const state = await this.#download(other.peer, other.member)
      if (state === null) continue
      const source = { fromPeer: other.peer, fromMember: other.member, state }
      const found = await this.#context.learner.search({ kind: 'check', member, ...source, claimed: claim.mean })
      if (found !== null) this.counters.searchChecks++
      if (found === 'overstated') this.#bar(other.peer)
    }
  }

  /** The next local candidate to check, with the `other` candidate that claims to be better. Null if there is none. */
  #next() {
    const { learner, network, random } = this.#context
    const { search, holding, steps } = learner.progress()
    if (search === undefined || holding) return null
    const remote = this.#claims.members().filter(({ peer }) => steps >= (this.#barred.get(peer)?.untilSteps ?? 0))
    const all = [...search.members.map((member) => ({ ...member, peer: network.id })), ...remote]
    for (const [i, { member, scores, isDue }] of search.members.entries()) {
      const own = scores.at(-1)
      // `isDue` means that the latest score was earned with the current hyperparameters, and late enough in the run to be judged.
      if (!isDue || own === undefined) continue
      if (this.#asked.get(member)?.steps !== own.steps) this.#asked.set(member, { steps: own.steps, peers: [] })
      const { peers } = this.#asked.get(member)!
      if (peers.length >= CHECKS_PER_SCORE) continue
      const ahead = nominees(own, all.toSpliced(i, 1), this.#horizonSteps, random.uniform())
      // Only remote candidates are considered here. The learner selects among the local ones itself.
      const nominee = ahead.find(({ other }) => other.peer !== network.id && !peers.includes(other.peer))
      if (nominee === undefined) continue
      peers.push(nominee.other.peer)
      return { member, ...nominee }
    }
    return null
  }

  async #download(peer: PeerId, member: number): Promise<CandidateState | null> {
    try {
      return await downloadCandidate(this.#context, peer, member)
    } catch (error) {
      this.counters.searchDownloadsFailed++
      this.#context.log.info('a candidate of another peer could not be downloaded', { peer, reason: messageOf(error) })
      if (error instanceof GrapevineError && error.fault === 'peer' && !MISHAPS.includes(error.code)) this.#bar(peer)
      return null
    }
  }

  #bar(peer: PeerId): void {
    const times = this.#barred.get(peer)?.times ?? 0
    // `turnSteps` gives the steps between two scores of a candidate.
    const barredSteps = (BARRED_SELECTIONS << Math.min(times, MOST_DOUBLINGS)) * turnSteps(this.#horizonSteps, 1)
    this.counters.searchClaimsFailed++
    this.#barred.set(peer, { untilSteps: this.#context.learner.progress().steps + barredSteps, times: times + 1 })
    if (this.#barred.size > MAX_CLAIMANTS) this.#barred.delete(this.#barred.keys().next().value!)
  }
}

/** Warns once of each lasting exclusion (guard.ts), with its evidence: on the peer that leaves a guest out, and on that guest. */
import type { RemotePeer } from '../../membership/remote-peers.ts'
import type { RuleContext } from '../rule.ts'
import type { Evidence, Guard, Sender } from './guard.ts'
import { LEFT_OUT } from './limits.ts'

const ADVICE = 'Check that both have the same environment and rewards. If they are meant to differ, let both join with the invite token.'

function reasonOf(evidence: Evidence, { rewards: { means } }: Sender): string {
  if (evidence === 'pushes') return "they keep pushing one way, far more than most peers' changes do"
  if (evidence === 'opposes') return "they keep opposing the other peers' changes"
  return `the mean reward of a step is ${means.theirs.toPrecision(3)} there and ${means.own.toPrecision(3)} here, with the same policy and like observations`
}

export class ExclusionWarnings {
  readonly #context: RuleContext
  readonly #named = new WeakSet<RemotePeer>()
  /** The record of the peer from which this one took its replica. */
  #source: Sender | null = null
  /** The number of this peer's consecutive changes that the others have evidence against. */
  #suspect = 0
  #hasWarnedOfOwn = false

  constructor(context: RuleContext) {
    this.#context = context
  }

  /** Call after the guard has judged a message. */
  heard(remote: RemotePeer, sender: Sender): void {
    if (remote.id === this.#context.run.source) this.#source = sender
    if (sender.evidence === null || sender.leftOut < LEFT_OUT.warned || this.#named.has(remote)) return
    // If the source peer's rewards differ from this peer's too, the fault is probably here, and `published` warns of that.
    if (this.#source?.rewards.differs) return
    this.#named.add(remote)
    this.#warn('guest_left_out', `The changes of peer ${remote.id}, which is not trusted, are left out`, reasonOf(sender.evidence, sender))
  }

  /** Call after each of this peer's messages. No peer reports whom it leaves out, so a guest judges itself as its source peer would. */
  published(guard: Guard, hasChange: boolean): void {
    const source = this.#source
    if (!hasChange || !source?.isGuest || this.#hasWarnedOfOwn) return
    const evidence = source.rewards.differs ? 'rewards' : guard.judge(guard.own).evidence
    this.#suspect = evidence === null ? 0 : this.#suspect + 1
    if (evidence === null || this.#suspect < LEFT_OUT.warned) return
    this.#hasWarnedOfOwn = true
    this.#warn(
      'own_changes_left_out',
      `Peer ${this.#context.run.source} probably leaves out this peer's changes`,
      reasonOf(evidence, source),
    )
  }

  #warn(code: string, what: string, reason: string): void {
    this.#context.emit({ event: 'warning', code, message: `${what}, because ${reason}. ${ADVICE}` })
  }
}

/**
 * Counts the environment steps that this peer's replica has learned from: its own steps, and those that produced the parameter changes and
 * gradients it got from other peers. Averaging with a trusted replica raises the count to that replica's count. Receiving a heartbeat, or
 * waiting, never raises it. standings.ts uses the count to detect a replica that is far behind.
 */
import type { PeerId } from '../../ports/network.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import type { Run } from '../run/run.ts'
import type { Snapshots } from '../run/snapshots.ts'
import { type ReplicaProgress, type Standing, Standings, standingOf } from './standings.ts'

export class Learned {
  readonly standings: Standings
  /** The environment steps that produced the last parameter change that this peer sent. */
  roundSteps = 0
  /** The steps that this peer made and then lost in crashes. The swarm has learned from them, so they stay in its total. */
  lostSteps: number
  /** The highest version (update count) among the trusted replicas that this one has averaged with. */
  reachedVersion = 0
  #othersSteps = 0
  readonly #run: Run
  readonly #snapshots: Snapshots

  constructor(run: Run, snapshots: Snapshots) {
    this.#run = run
    this.#snapshots = snapshots
    // `run.learned` has the counts to start from. Its `together` records when each other replica was last in sync with this one.
    this.standings = new Standings(run.manifest.averaging.period, run.learned?.together)
    this.lostSteps = run.learned?.lostSteps ?? 0
    if (run.learned) this.steps = run.learned.steps
  }

  get steps(): number {
    return Math.max(0, this.#othersSteps + this.#run.learner.progress().steps)
  }

  set steps(steps: number) {
    this.#othersSteps = Math.round(steps) - this.#run.learner.progress().steps
  }

  /** Counts the steps of another peer whose change was added. */
  add(steps: number): void {
    this.#othersSteps += steps
  }

  get mark(): ReplicaProgress {
    return { version: Math.max(this.reachedVersion, this.#snapshots.version), learnedSteps: this.steps }
  }

  /** Call when parameters of the trusted peer `id` have been averaged in. */
  averagedWith(id: PeerId): void {
    const pair = this.standings.of(id)
    // `last` is that peer's latest heartbeat. Its counts are adopted only while the two replicas are in sync (`apartMs` is 0).
    if (!pair?.last || pair.apartMs > 0) return
    const { version, learnedSteps = 0 } = pair.last
    this.steps = Math.max(this.steps, learnedSteps)
    this.reachedVersion = Math.max(this.reachedVersion, version)
  }
}

/**
 * Whether the replica of peer `id`, with the progress `theirs`, is ahead of, level with or behind a checkpoint. `period` is the number of
 * updates between averaging rounds, or 0 if any gap counts.
 */
export function standingBeside({ version, learned }: Checkpoint['facts'], id: PeerId, theirs: ReplicaProgress, period: number): Standing {
  return standingOf([{ version, learnedSteps: learned?.steps }, theirs], learned?.together[id] ?? null, period)
}

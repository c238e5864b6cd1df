/**
 * Sends the steps of several agents (environment loops in a user's program) to their learner, one episode after another. The oldest open
 * episode is streamed as it happens, and later episodes are buffered until it ends. If too many steps are buffered, the oldest episode is
 * truncated at its last observation.
 */
import { Channel, type Line, policiesOf, RESTING, stepsOf, TAKEN, TOLD, type Told, type ToldPolicy } from './channel.ts'
import { AHEAD_POLL_MS, AHEAD_STEPS, AHEAD_WAIT_MS, WAITING_STEPS } from './limits.ts'

export class Episode {
  /** Steps that are recorded but not yet sent to the learner. */
  readonly waiting: Told[] = []
  /** The reward collected so far for the last action. */
  reward = 0
  last: Told | null = null
  over = false
}

export class Episodes {
  readonly line: Line
  /** Shared memory with the number of steps sent (TOLD), the number that the learner has taken (TAKEN), and its pause flag (RESTING). */
  readonly #counters: Int32Array
  readonly #steps: Channel<readonly Told[]>
  readonly #policies: Channel<ToldPolicy>
  /** The episodes that are not completely sent yet, oldest first. */
  #episodes: readonly Episode[] = []
  #policy: ToldPolicy | null = null
  #agents = 0

  constructor(line: Line) {
    this.line = line
    this.#counters = line.words
    this.#steps = new Channel(stepsOf(line))
    this.#policies = new Channel(policiesOf(line), (policy) => {
      this.#policy = policy
    })
  }

  /** The newest policy, or null until the learner has published one. */
  get policy(): ToldPolicy | null {
    this.#policies.look()
    return this.#policy
  }

  /** Whether the agents are so far ahead of the learner that their steps are not recorded. */
  get isAhead(): boolean {
    return ((Atomics.load(this.#counters, TOLD) - Atomics.load(this.#counters, TAKEN)) | 0) >= AHEAD_STEPS
  }

  /** Registers one more agent and returns its number. */
  join(): number {
    return this.#agents++
  }

  begin(): Episode {
    const episode = new Episode()
    this.#episodes = [...this.#episodes, episode]
    return episode
  }

  /** Records a step of `episode`: the outcome of its previous action, and its next action. */
  tell(episode: Episode, told: Omit<Told, 'reward'>): void {
    const last = { ...told, reward: episode.reward }
    episode.waiting.push(last)
    episode.last = last
    episode.reward = 0
    episode.over = told.over !== null
    const others = this.#episodes.slice(1).reduce((sum, { waiting }) => sum + waiting.length, 0)
    if (others >= WAITING_STEPS) this.cutOff(this.#episodes[0]!)
    this.#sendReadySteps()
  }

  /** Ends `episode` as truncated at its last observation, unless the episode is already over. */
  cutOff(episode: Episode): void {
    if (episode.over) return
    episode.waiting.push({ ...episode.last!, reward: episode.reward, over: 'truncated' })
    episode.over = true
    this.#sendReadySteps()
  }

  /** Blocks for at most AHEAD_WAIT_MS while the agents are too far ahead of a running learner. */
  wait(): void {
    const untilMs = performance.now() + AHEAD_WAIT_MS
    while (this.#isWorthWaiting && performance.now() < untilMs)
      Atomics.wait(this.#counters, TAKEN, Atomics.load(this.#counters, TAKEN), AHEAD_POLL_MS)
  }

  /** Like `wait`, but does not block the thread's event loop. */
  async waitInTurns(): Promise<void> {
    const untilMs = performance.now() + AHEAD_WAIT_MS
    while (this.#isWorthWaiting && performance.now() < untilMs) await new Promise((resolve) => setTimeout(resolve, AHEAD_POLL_MS))
  }

  get #isWorthWaiting(): boolean {
    return this.isAhead && Atomics.load(this.#counters, RESTING) === 0
  }

  #sendReadySteps(): void {
    const told: Told[] = []
    for (const episode of this.#episodes) {
      told.push(...episode.waiting.splice(0))
      if (!episode.over) break
      this.#episodes = this.#episodes.slice(1)
    }
    if (told.length === 0) return
    this.#steps.send(told)
    Atomics.add(this.#counters, TOLD, told.length)
    Atomics.notify(this.#counters, TOLD)
  }
}

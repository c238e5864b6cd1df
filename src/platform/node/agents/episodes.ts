/**
 * What agents tell their learner, one episode after another: the oldest one as it happens, those of other agents once it is over. Where many steps
 * wait, or an episode cannot go on, it is cut off at what was seen last.
 */
import { Channel, type Line, policiesOf, RESTING, stepsOf, TAKEN, TOLD, type Told, type ToldPolicy } from '../../../envs/agents/channel.ts'
import { AHEAD_POLL_MS, AHEAD_STEPS, AHEAD_WAIT_MS, WAITING_STEPS } from './limits.ts'
import { QuickPass } from './quick-pass.ts'

export class Episode {
  /** Told, and not passed on yet. */
  readonly waiting: Told[] = []
  /** Of the last action, so far. */
  reward = 0
  last: Told | null = null
  over = false
}

export class Episodes {
  readonly line: Line
  readonly #words: Int32Array
  readonly #steps: Channel<readonly Told[]>
  readonly #policies: Channel<ToldPolicy>
  /** In the order in which they began. */
  #episodes: readonly Episode[] = []
  #policy: ToldPolicy | null = null
  /** For all agents. */
  readonly quickPass = new QuickPass(() => {
    // Another object, so that agents take it up anew.
    if (this.#policy !== null) this.#policy = { ...this.#policy }
  })
  #agents = 0

  constructor(line: Line) {
    this.line = line
    this.#words = line.words
    this.#steps = new Channel(stepsOf(line))
    this.#policies = new Channel(policiesOf(line), (policy) => {
      this.#policy = policy
    })
  }

  /** The newest one; null before the learner has one. */
  get policy(): ToldPolicy | null {
    this.#policies.look()
    return this.#policy
  }

  /** Whether agents are so far ahead that what they do now is not learned from. */
  get isAhead(): boolean {
    return ((Atomics.load(this.#words, TOLD) - Atomics.load(this.#words, TAKEN)) | 0) >= AHEAD_STEPS
  }

  /** The number of one more agent. */
  join(): number {
    return this.#agents++
  }

  begin(): Episode {
    const episode = new Episode()
    this.#episodes = [...this.#episodes, episode]
    return episode
  }

  /** What came of the last action of `episode`, and the next one. */
  tell(episode: Episode, told: Omit<Told, 'reward'>): void {
    const last = { ...told, reward: episode.reward }
    episode.waiting.push(last)
    episode.last = last
    episode.reward = 0
    episode.over = told.over !== null
    const others = this.#episodes.slice(1).reduce((sum, { waiting }) => sum + waiting.length, 0)
    if (others >= WAITING_STEPS) this.cutOff(this.#episodes[0]!)
    this.#pass()
  }

  cutOff(episode: Episode): void {
    if (episode.over) return
    episode.waiting.push({ ...episode.last!, reward: episode.reward, over: 'truncated' })
    episode.over = true
    this.#pass()
  }

  /** Lets a learner that is behind take another step. */
  wait(): void {
    const untilMs = performance.now() + AHEAD_WAIT_MS
    while (this.#isWorthWaiting && performance.now() < untilMs)
      Atomics.wait(this.#words, TAKEN, Atomics.load(this.#words, TAKEN), AHEAD_POLL_MS)
  }

  /** The same where others have work for this thread. */
  async waitInTurns(): Promise<void> {
    const untilMs = performance.now() + AHEAD_WAIT_MS
    while (this.#isWorthWaiting && performance.now() < untilMs) await new Promise((resolve) => setTimeout(resolve, AHEAD_POLL_MS))
  }

  get #isWorthWaiting(): boolean {
    return this.isAhead && Atomics.load(this.#words, RESTING) === 0
  }

  #pass(): void {
    const told: Told[] = []
    for (const episode of this.#episodes) {
      told.push(...episode.waiting.splice(0))
      if (!episode.over) break
      this.#episodes = this.#episodes.slice(1)
    }
    if (told.length === 0) return
    this.#steps.send(told)
    Atomics.add(this.#words, TOLD, told.length)
    Atomics.notify(this.#words, TOLD)
  }
}

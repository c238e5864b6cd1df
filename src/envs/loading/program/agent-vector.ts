/**
 * A vector environment with one row, for a user's program that steps its own environment. This vector replays to the learner the steps that
 * the program's agents reported, one episode after another. The agents have already acted, so `taken` supplies their actions. `step` blocks
 * without a time limit until the next step arrives.
 */

import type { EpisodeInfo } from '../../../ports/info.ts'
import { assignedName } from '../../../util/advice.ts'
import { GrapevineError, usageError } from '../../../util/errors.ts'
import { seededRandom } from '../../../util/random.ts'
import { choicesOf, sampleAction } from '../../contract/spaces.ts'
import type { ActionMasks, BoxSpace, Space, VectorBuffers, VectorEnvironment } from '../../contract/types.ts'
import { beforeCall } from '../../host/life/instances.ts'
import { LEAVE_WATCH_MS } from '../../host/life/limits.ts'
import { isLeaving } from '../../host/life/threads.ts'
import { Channel, type Line, stepsOf, TAKEN, TOLD, type Told } from './channel.ts'

export class AgentVector implements VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly actionMasks?: ActionMasks
  readonly #line: Line | null
  #inbox: Inbox | null = null
  /** The current step. Null during the placeholder episode that `reset` begins, in which no agent acts. */
  #currentStep: Told | null = null
  #placeholder: Float32Array = new Float32Array(0)
  #finalInfo: EpisodeInfo | undefined

  /**
   * `line` is the connection to the user's program, or null if only the spaces are needed. Throws the error `usage` if there is a `line`
   * and more than one row.
   */
  constructor(rows: number, observationSpace: BoxSpace, actionSpace: Space, masked: boolean, line: Line | null) {
    if (rows !== 1 && line !== null) {
      const message = `Agents are one environment for their learner, however many there are; leave ${assignedName('environments')} out.`
      throw usageError(message)
    }
    this.count = rows
    this.observationSpace = observationSpace
    this.actionSpace = actionSpace
    this.#line = line
    const allowed = () => new Uint8Array(choicesOf(actionSpace)).fill(1)
    if (masked) this.actionMasks = { observations: allowed(), finalObservations: allowed() }
  }

  /**
   * Begins a placeholder episode, which the first step truncates. A learner resets its environment during construction, and that reset must
   * not wait for the user's program, because the program is waiting for the learner.
   */
  reset(_seed: number | null, observations: Float32Array): void {
    if (this.#line === null) throw notPlayable()
    this.#inbox ??= new Inbox(this.#line)
    this.#currentStep = null
    this.#placeholder = sampleAction(this.observationSpace, seededRandom(0, 'agent')) as Float32Array
    observations.set(this.#placeholder)
    this.actionMasks?.observations.fill(1)
  }

  taken(actions: Int32Array | Float32Array): void {
    if (this.#currentStep !== null) actions.set(this.#currentStep.action)
  }

  step(_actions: Int32Array | Float32Array, out: VectorBuffers): void {
    const inbox = this.#inbox!
    const cut = { observation: this.#placeholder, mask: null, reward: 0, over: 'truncated', action: [] } as const
    let now: Told = this.#currentStep === null ? cut : inbox.next()
    const { reward, over, observation, mask } = now
    this.#finalInfo = now.info
    out.rewards[0] = reward
    out.terminated[0] = over === 'terminated' ? 1 : 0
    out.truncated[0] = over === 'truncated' ? 1 : 0
    if (over !== null) {
      out.finalObservations.set(observation)
      copyMask(this.actionMasks?.finalObservations, mask)
      now = inbox.next()
    }
    this.#currentStep = now
    out.observations.set(now.observation)
    copyMask(this.actionMasks?.observations, now.mask)
  }

  finalInfo(): EpisodeInfo | undefined {
    return this.#finalInfo
  }

  close(): void {
    this.#inbox?.close()
  }
}

function copyMask(into: Uint8Array | undefined, mask: Uint8Array | null): void {
  if (mask === null) into?.fill(1)
  else into?.set(mask)
}

/** The error for an attempt to play episodes in an environment that the user's program steps. */
export function notPlayable(): GrapevineError {
  const message = 'This environment is stepped by the program itself, so no episodes can be played in it here.'
  return new GrapevineError('driven', 'local', message, { isFinal: true })
}

/** Steps that the program has sent and the learner has not yet taken. */
class Inbox {
  readonly #channel: Channel<readonly Told[]>
  readonly #words: Int32Array
  readonly #waiting: Told[] = []

  constructor(line: Line) {
    this.#words = line.words
    this.#channel = new Channel(stepsOf(line), (told) => this.#waiting.push(...told))
  }

  /** Blocks until a step is available. Exits the thread if the peer stops meanwhile. */
  next(): Told {
    for (;;) {
      const told = Atomics.load(this.#words, TOLD)
      this.#channel.look()
      const next = this.#waiting.shift()
      if (next !== undefined) {
        Atomics.add(this.#words, TAKEN, 1)
        Atomics.notify(this.#words, TAKEN)
        return next
      }
      if (isLeaving()) beforeCall()
      Atomics.wait(this.#words, TOLD, told, LEAVE_WATCH_MS)
    }
  }

  close(): void {
    this.#channel.close()
  }
}

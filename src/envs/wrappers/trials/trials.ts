/**
 * Trials, as in RL² [Duan et al. 2016, arXiv 1611.02779]: several episodes on one variant of an environment (such as one maze layout)
 * appear to the caller as one episode, so their returns add up and recurrent state lasts through all of them. Feedback is appended to each
 * observation: the last action, its reward and an end-of-episode flag (feedback.ts). A trial ends as terminated, because nothing after it
 * counts, and its info is that of its last episode.
 *
 * The inner vector keeps a row's variant when it resets the row after a step, and draws a new variant at any other reset (variant.ts).
 */

import type { EpisodeInfo } from '../../../ports/info.ts'
import { assignedName, assignment } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { allocateBuffers } from '../../contract/buffers.ts'
import { BY_OTHER_FAULT, hasFaultMark } from '../../contract/infos/fault-mark.ts'
import { readInfo } from '../../contract/infos/read.ts'
import { PICTURE_SIDE_MIN } from '../../contract/limits.ts'
import type { Options } from '../../contract/options/options.ts'
import { hasTrials, TRIAL_EPISODES, TRIAL_EPISODES_MAX } from '../../contract/options/trials.ts'
import { choicesOf, sizeOf } from '../../contract/spaces.ts'
import type { BoxSpace, ObservationPart, Space, VectorEnvironment } from '../../contract/types.ts'
import { joined } from '../../contract/values.ts'
import { overlay } from '../layer.ts'
import { OUTCOME_SIZE, writeAction } from './feedback.ts'

/** Wraps `inner` in trials if its `options` ask for them. If `inner` cannot have trials, closes it and throws `option`. */
export function inTrials(inner: VectorEnvironment, id: string, options: Options): VectorEnvironment {
  if (!hasTrials(options)) return inner
  const episodes = options[TRIAL_EPISODES]
  const fault = countFault(episodes) ?? environmentFault(inner, id)
  if (fault === null) return trialsOf(inner, episodes as number)
  inner.close()
  throw new GrapevineError('option', 'local', fault, { id, option: TRIAL_EPISODES })
}

/** An error message if `episodes` is not a valid number of episodes per trial, otherwise null. */
function countFault(episodes: unknown): string | null {
  if (Number.isInteger(episodes) && (episodes as number) >= 1 && (episodes as number) <= TRIAL_EPISODES_MAX) return null
  return `${assignedName(TRIAL_EPISODES)} must be a whole number from 1 to ${TRIAL_EPISODES_MAX}, not ${JSON.stringify(episodes)}.`
}

function environmentFault({ team, movers, restart }: VectorEnvironment, id: string): string | null {
  const needs = (what: string) => `Trials (${assignment(TRIAL_EPISODES)}) are for one agent in whole episodes, and ${id} ${what}.`
  if (movers !== undefined) return needs('is a game of two players; leave them out')
  if (team?.agents === 1) return needs(`ends an episode with each life; add ${assignment('env.episodicLife', false)}`)
  if (team !== undefined) return needs(`has ${team.agents} agents; leave them out`)
  return restart === undefined ? needs('cannot be reset by its learner; leave them out') : null
}

function trialsOf(inner: VectorEnvironment, episodes: number): VectorEnvironment {
  const { count, actionSpace } = inner
  const observationSpace = withFeedback(inner.observationSpace, actionSpace)
  const [width, wide, actionWidth] = [sizeOf(inner.observationSpace), sizeOf(observationSpace), sizeOf(actionSpace)]
  const choices = actionSpace.kind === 'discrete' ? [actionSpace.n] : actionSpace.kind === 'composite' ? actionSpace.choices : []
  const plain = allocateBuffers(inner)
  /** [n] The number of episodes that have ended in each row's current trial. */
  const ended = new Int32Array(count)
  /** [n] 1 if the last step ended the row's trial. */
  const over = new Uint8Array(count)
  const infos = new Array<EpisodeInfo | undefined>(count).fill(undefined)

  /** Copies a row's observation, and zeroes its feedback. */
  const show = (row: number, from: Float32Array, to: Float32Array): void => {
    to.set(from.subarray(row * width, (row + 1) * width), row * wide)
    to.fill(0, row * wide + width, (row + 1) * wide)
  }
  const begin = (row: number, observations: Float32Array): void => {
    ended[row] = 0
    show(row, plain.observations, observations)
  }
  /**
   * Draws new variants for the flagged rows. Those rows must have just been reset, because only a reset that does not follow a step draws a
   * new variant.
   */
  const drawAgain = (flags: Uint8Array, observations: Float32Array): void => {
    inner.restart!(flags, plain.observations)
    for (let row = 0; row < count; row++) if (flags[row] === 1) begin(row, observations)
  }
  const environment = overlay(
    inner,
    {
      observationSpace,
      reset(seed, observations) {
        if (seed === null) inner.reset(null, plain.observations)
        inner.reset(seed, plain.observations)
        for (let row = 0; row < count; row++) begin(row, observations)
      },
      step(actions, out) {
        inner.step(actions, plain)
        out.rewards.set(plain.rewards)
        for (let row = 0; row < count; row++) {
          const end = plain.terminated[row]! | plain.truncated[row]!
          ended[row]! += end
          // An instance that was recreated has lost its variant, so a fault truncates the whole trial.
          const isBroken = end === 1 && (hasFaultMark(inner.finalInfo?.(row)) || inner.finalInfo?.(row) === BY_OTHER_FAULT)
          const isLast = ended[row] === episodes || isBroken
          out.truncated[row] = Number(isBroken)
          out.terminated[row] = Number(isLast && !isBroken)
          over[row] = Number(isLast)
          if (isLast) infos[row] = readInfo(inner.finalInfo?.(row))
          const to = isLast ? out.finalObservations : out.observations
          show(row, isLast ? plain.finalObservations : plain.observations, to)
          writeAction(choices, actions.subarray(row * actionWidth, (row + 1) * actionWidth), to, row * wide + width)
          to[(row + 1) * wide - OUTCOME_SIZE] = plain.rewards[row]!
          to[(row + 1) * wide - 1] = end
        }
        if (over.includes(1)) drawAgain(over, out.observations)
      },
      restart(flags, observations) {
        inner.restart!(flags, plain.observations)
        drawAgain(flags, observations)
      },
    },
    [ended],
  )
  return { ...environment, finalInfo: (row) => infos[row] }
}

function withFeedback({ shape, low, high, parts }: BoxSpace, actions: Space): BoxSpace {
  const flags = choicesOf(actions)
  const numbers = actions.kind === 'discrete' ? { low: [], high: [] } : actions
  const lowest = Float32Array.of(...Array(flags).fill(0), ...numbers.low.map((bound) => Math.min(bound, 0)), Number.NEGATIVE_INFINITY, 0)
  const highest = Float32Array.of(...Array(flags).fill(1), ...numbers.high.map((bound) => Math.max(bound, 0)), Number.POSITIVE_INFINITY, 1)
  // Mark a grid such as MinAtar's as an image part, so that its network keeps its convolutions.
  const isGrid = shape.length === 3 && Math.min(shape[0]!, shape[1]!) >= PICTURE_SIDE_MIN
  const whole: ObservationPart = { name: 'observation', kind: isGrid ? 'picture' : 'vector', shape: isGrid ? shape : [low.length] }
  return {
    kind: 'box',
    shape: [low.length + lowest.length],
    low: joined([low, lowest]),
    high: joined([high, highest]),
    parts: [...(parts ?? [whole]), { name: 'feedback', kind: 'vector', shape: [lowest.length] }],
  }
}

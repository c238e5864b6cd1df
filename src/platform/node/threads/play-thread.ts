/**
 * Plays the current policy in its own thread while someone watches. It makes one step every PLAY_STEP_MS, and reloads the parameters every
 * PLAY_REPLICA_MS. An error is reported once and ends the playing, but does not affect training.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { stepPatienceMs } from '../../../envs/identity/source.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { PlayFrame } from '../../../ports/play.ts'
import type { Replica } from '../../../ports/replica.ts'
import { messageOf } from '../../../util/errors.ts'
import { ClientThread } from '../clients/thread.ts'
import { ACTOR_HANG_MS, PLAY_REPLICA_MS, PLAY_STEP_MS } from '../limits.ts'

export interface Audience {
  show(frame: PlayFrame): void
  failed(message: string): void
}

/** `replica` returns the current parameters. The returned function stops playing, and resolves when the thread has exited. */
export function playPolicy(settings: LearnerSettings, replica: () => Promise<Replica>, audience: Audience): () => Promise<void> {
  const { id } = settings.environment
  const failed = (clause: string) => new Error(`${id} cannot be shown, because ${clause}.`)
  const thread = new ClientThread('play', { settings, limitMs: stepPatienceMs(id, ACTOR_HANG_MS), failed })
  const ending = new AbortController()
  const { signal } = ending
  const end = () => {
    ending.abort()
    clearInterval(timer)
    return thread.end()
  }
  const fail = (error: unknown) => {
    if (!signal.aborted) audience.failed(messageOf(error))
    void end()
  }
  const loaded = Promise.withResolvers<void>()
  const load = async () => {
    const { parameters, normalisers, version } = await replica()
    await thread.call('load', { parameters, normalisers }, version)
    loaded.resolve()
  }
  const play = async () => {
    for (;;) {
      const frame = await thread.call('step')
      signal.throwIfAborted()
      audience.show(frame)
      await sleep(PLAY_STEP_MS, undefined, { signal })
    }
  }
  const timer = setInterval(() => load().catch(fail), PLAY_REPLICA_MS)
  load().catch(fail)
  loaded.promise.then(play).catch(fail)
  return end
}

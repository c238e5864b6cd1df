/** Plays the current policy for the page to display. This runs on the peer's own thread, between updates. */

import { createEngine } from '../../engines/create.ts'
import { findEnvironment, makeVectorEnv } from '../../envs/registry.ts'
import { playedVector } from '../../learn/evaluate/match.ts'
import { Player } from '../../policies/player.ts'
import type { Clock } from '../../ports/clock.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Replica } from '../../ports/replica.ts'
import { messageOf } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { PLAY_REPLICA_MS, PLAY_STEP_MS } from '../node/limits.ts'

/**
 * `replica` returns the current parameters. `show` receives each `frame`, or `failed` if the policy cannot play. The returned function
 * stops playing.
 */
export function playInTab(
  settings: LearnerSettings,
  replica: () => Promise<Replica>,
  clock: Clock,
  show: (name: 'frame' | 'failed', data: unknown) => void,
): () => void {
  const ending = new AbortController()
  const play = async () => {
    const engine = await createEngine('wasm', { deterministic: false })
    const { id, options } = settings.environment
    const { actionNames } = findEnvironment(id, options)
    const names = actionNames === undefined ? {} : { actionNames }
    const player = new Player(
      playedVector(settings, makeVectorEnv(id, 1, options)),
      settings.network,
      engine,
      seededRandom(settings.actorSeed, 'play'),
    )
    for (let loadedAtMs = Number.NEGATIVE_INFINITY; !ending.signal.aborted; await clock.sleep(PLAY_STEP_MS, ending.signal)) {
      if (clock.now() - loadedAtMs >= PLAY_REPLICA_MS) {
        const { version, ...rest } = await replica()
        player.load(rest, version, settings.wrappers)
        loadedAtMs = clock.now()
      }
      show('frame', { ...player.step(), ...names })
    }
  }
  play().catch((error: unknown) => {
    if (!ending.signal.aborted) show('failed', { message: messageOf(error) })
  })
  return () => ending.abort()
}

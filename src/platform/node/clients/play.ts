/** The client that plays the newest replica that it was given for the dashboard. It makes one step per call, at a low CPU priority. */
import { createEngine } from '../../../engines/create.ts'
import { UNHEARD } from '../../../envs/host/supervisor.ts'
import { usedFor } from '../../../envs/identity/role.ts'
import { findEnvironment, makeVectorEnv } from '../../../envs/registry.ts'
import { playedVector } from '../../../learn/evaluate/match.ts'
import { Player } from '../../../policies/player.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { PlayFrame } from '../../../ports/play.ts'
import type { Replica } from '../../../ports/replica.ts'
import { seededRandom } from '../../../util/random.ts'
import { PLAY_NICENESS } from '../limits.ts'
import { lowerPriority } from '../priority.ts'
import { FeatureImportance } from '../threads/feature-importance.ts'
import { forPage } from '../threads/png.ts'
import { loadForPlaying } from './playing.ts'

export async function calls(progress: Int32Array, settings: LearnerSettings) {
  lowerPriority(PLAY_NICENESS)
  const use = { role: 'eval', yields: true } as const
  await loadForPlaying(progress, settings, use)
  const engine = await createEngine(settings.engine, { backend: settings.backend, deterministic: settings.deterministic })
  const { id, options } = settings.environment
  const { drawn, actionNames } = findEnvironment(id, options)
  const seen = playedVector(settings, makeVectorEnv(id, 1, usedFor(id, { ...options, ...drawn }, use), UNHEARD))
  const player = new Player(seen, settings.network, engine, seededRandom(settings.actorSeed, 'play'))
  const featureImportance = new FeatureImportance(settings, engine)
  return {
    load(replica: Pick<Replica, 'parameters' | 'normalisers'>, version: number): void {
      player.load(replica, version, settings.wrappers)
      featureImportance.replica = replica
    },
    step(): PlayFrame {
      const beganMs = performance.now()
      const frame = player.step()
      featureImportance.think(performance.now() - beganMs)
      const names = actionNames === undefined ? {} : { actionNames }
      return { ...frame, picture: forPage(frame.picture), ...names, ...featureImportance.found }
    },
  }
}

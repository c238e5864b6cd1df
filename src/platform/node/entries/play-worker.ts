/** Entry of the player's thread: plays the newest replica that it was sent, in the environment's own pace, behind all others for the processor. */
import { parentPort, workerData } from 'node:worker_threads'
import { createEngine } from '../../../engines/create.ts'
import { findEnvironment } from '../../../envs/registry.ts'
import { makeEnvironments } from '../../../learn/collect/environments.ts'
import { Player } from '../../../policies/player.ts'
import { seededRandom } from '../../../util/random.ts'
import { PLAY_NICENESS } from '../limits.ts'
import { registerOwn } from '../modules/own-network.ts'
import { standBehind } from '../priority.ts'
import { inheritKernelRanking } from '../threads/kernel-ranking.ts'
import type { PlayReply, PlayRequest, PlayThreadData } from '../threads/play-protocol.ts'
import { forPage } from '../threads/png.ts'
import { Thinker } from '../threads/thinker.ts'
import { plainError } from '../threads/thread-errors.ts'

const { settings, seed, stepMs } = workerData as PlayThreadData
const post = (reply: PlayReply) => parentPort!.postMessage(reply)

try {
  standBehind(PLAY_NICENESS)
  inheritKernelRanking()
  await registerOwn(settings)
  const engine = await createEngine(settings.engine, { deterministic: settings.deterministic })
  const { id, options } = settings.environment
  const { drawn, actionNames } = findEnvironment(id, options)
  const seen = { ...settings, environment: { id, options: { ...options, ...drawn } } }
  const player = new Player(makeEnvironments(seen, 1), settings.network, engine, seededRandom(seed, 'play'))
  const thinker = new Thinker(settings, engine)
  let playing = false
  const step = () => {
    try {
      const beganMs = performance.now()
      const frame = player.step()
      thinker.think(performance.now() - beganMs)
      const names = actionNames === undefined ? {} : { actionNames }
      post({ frame: { ...frame, picture: forPage(frame.picture), ...names, ...thinker.found } })
      setTimeout(step, stepMs)
    } catch (error) {
      post({ error: plainError(error) })
      process.exit()
    }
  }
  parentPort!.on('message', ({ parameters, normalisers, version }: PlayRequest) => {
    player.load({ parameters, normalisers }, version)
    thinker.replica = { parameters, normalisers }
    if (!playing) step()
    playing = true
  })
} catch (error) {
  post({ error: plainError(error) })
  process.exit()
}

/**
 * Finds out whether a vector that was made again during an outage can step. Training must not find that out itself, because every failed
 * step would count as an episode, and a hundred empty episodes can pass for a solved task where rewards are negative.
 */
import type { Random } from '../../ports/random.ts'
import { allocateBuffers } from '../buffers.ts'
import { ENVIRONMENT_FAULTS_MAX } from '../limits.ts'
import { choicesOf, randomActions } from '../spaces.ts'
import type { VectorEnvironment } from '../types.ts'

/**
 * Steps `vector`, which has been reset, until a step has no fault or the vector has survived more faults than a broken one would. Throws
 * what the vector throws. `faults` returns the number of faults that the vector has mended itself.
 *
 * The trial repeats `last`, the policy's last actions, because the environment may be a real system. Those may be illegal moves in a new
 * episode, so discrete actions are drawn at random if they have masks or have led to a fault.
 */
export function tryStepping(vector: VectorEnvironment, last: Int32Array | Float32Array, faults: () => number, random: Random): void {
  const { actionSpace, actionMasks, count } = vector
  const [actions, out] = [last.slice(), allocateBuffers(vector)]
  for (let step = 0; step <= ENVIRONMENT_FAULTS_MAX; step++) {
    if (choicesOf(actionSpace) > 0 && (step > 0 || actionMasks !== undefined)) {
      const drawn = randomActions({ actionSpace, agents: count }, actionMasks?.observations, random)
      actions.set(typeof drawn === 'number' ? [drawn] : drawn)
    }
    const before = faults()
    vector.step(actions, out)
    if (faults() === before) return
  }
}

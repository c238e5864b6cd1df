/**
 * Finds out whether a vector that was made again during an outage can step. Training must not find that out itself, because every failed
 * step would count as an episode, and a hundred empty episodes can pass for a solved task where rewards are negative.
 */
import { seededRandom } from '../../../util/random.ts'
import { allocateBuffers } from '../../contract/buffers.ts'
import { ENVIRONMENT_FAULTS_MAX } from '../../contract/limits.ts'
import { choicesOf, randomActions } from '../../contract/spaces.ts'
import type { VectorEnvironment } from '../../contract/types.ts'

/**
 * Resets `vector`, and steps it until a step has no fault or the vector has survived more faults than a broken one would. Throws
 * what the vector throws. `faults` returns the number of faults that have been mended.
 *
 * The trial repeats `last`, the policy's last actions, because the environment may be a real system. Those may be illegal moves in a new
 * episode, so discrete actions are drawn at random if they have masks or have led to a fault.
 */
export function tryStepping(vector: VectorEnvironment, seed: number, last: Int32Array | Float32Array, faults: () => number): void {
  const { actionSpace, actionMasks, count } = vector
  const [actions, out, random] = [last.slice(), allocateBuffers(vector), seededRandom(seed, 'trial')]
  vector.reset(seed, out.observations)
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

/**
 * Reads the optimiser's moments for a snapshot, and averages them with other peers'. The raw moments are averaged, without bias correction.
 * Adam's step count, which its bias correction uses, is averaged to match.
 */

import type { EngineNetwork, OptimiserState } from '../../engines/engine.ts'
import { momentKinds } from '../../engines/optimisers.ts'
import type { MomentMix } from '../../ports/replica.ts'
import { log, pow } from '../../util/maths.ts'

/** Writes the k moments, one after the other and each in canonical (engine-independent) order, into `into` [k * parameterCount]. */
export function readMoments(network: EngineNetwork, { moments }: OptimiserState, into: Float32Array): void {
  for (const [i, moment] of moments.entries()) network.read(moment, part(into, i, network.parameterCount))
}

/**
 * Adds `delta` to the moments. This peer has kept updating since `delta` was computed. If that made a second moment smaller, the sum could
 * become negative, or zero beside a nonzero first moment, and the next step would explode. So a second moment keeps at least this peer's
 * averaging weight times its value, which is the result if all other peers have zeros.
 */
export function mixMoments(network: EngineNetwork, optimiser: OptimiserState, { delta, others }: MomentMix): void {
  const ownShare = Math.max(0, 1 - others.reduce((sum, { weight }) => sum + weight, 0))
  const values = new Float32Array(network.parameterCount)
  for (const [i, kind] of momentKinds(optimiser.spec).entries()) {
    const change = part(delta, i, values.length)
    network.read(optimiser.moments[i]!, values)
    for (let j = 0; j < values.length; j++) {
      const mixed = values[j]! + change[j]!
      values[j] = kind === 'square' ? Math.max(mixed, ownShare * values[j]!) : mixed
    }
    network.write(optimiser.moments[i]!, values)
  }
  if ('beta2' in optimiser.spec) optimiser.count = averagedSteps(optimiser.spec.beta2, optimiser.count, ownShare, others)
}

/**
 * The step count that matches averaged moments. After n steps, the initial zeros still have the weight beta2^n in the second moments, which
 * decay slowest. The result is the n that gives the average of the peers' weights. If all peers have the same count, that count is
 * returned.
 */
function averagedSteps(beta2: number, steps: number, ownShare: number, others: MomentMix['others']): number {
  const left = others.reduce((sum, other) => sum + other.weight * pow(beta2, other.steps), ownShare * pow(beta2, steps))
  // Beyond this count, beta2^steps is below float64's precision, so more steps change nothing.
  const settled = Math.ceil(log(Number.EPSILON) / log(beta2))
  return Math.min(Math.max(steps, settled), left > 0 ? Math.round(log(left) / log(beta2)) : settled)
}

function part(values: Float32Array, i: number, count: number): Float32Array {
  return values.subarray(i * count, (i + 1) * count)
}

/** A board whose policy, of version 7, has only zeros for weights, and so plays the leftmost column that is not full. */
import { layout } from '../../src/engines/layout/layout.ts'
import { boardOf } from '../../src/policies/board.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'

const network: NetworkSpec = { input: [6, 7, 2], torso: [], heads: [{ name: 'logits', layers: [], size: 7, gain: 1 }], vectors: [] }

export function leftmostBoard(id = 'ConnectFour-v0') {
  const run = { environment: { id, options: {} }, wrappers: [], network, algorithm: { id: 'ppo', hyperparameters: {}, horizonSteps: 1 } }
  return boardOf(run, async () => ({ parameters: new Float32Array(layout(network).parameterCount), normalisers: [], version: 7 }))
}

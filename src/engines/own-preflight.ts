/**
 * Checks, before a run starts, that a custom model can run a forward and a backward pass on a backend. Throws `network_module` with the
 * problem.
 */
import type { NetworkSpec } from '../ports/model.ts'
import { flag } from '../util/advice.ts'
import { messageOf } from '../util/errors.ts'
import { seededRandom } from '../util/random.ts'
import { networkModuleError } from './own-models.ts'
import { INSTALL_NATIVE, type TfjsBackend } from './tfjs/backend.ts'
import { TfjsOwnNetwork } from './tfjs/own.ts'

const ROWS = 2

export function tryOut(backend: TfjsBackend, spec: NetworkSpec, file: string): void {
  const network = new TfjsOwnNetwork(backend, spec, ROWS)
  const random = seededRandom(0, 'trial')
  const size = spec.input.reduce((product, length) => product * length, 1)
  const observations = Float32Array.from({ length: ROWS * size }, () => 2 * random.uniform() - 1)
  const parameters = network.allocate()
  network.write(parameters, network.initial)
  const gradient = network.allocate()
  try {
    network.forward(parameters, observations, ROWS)
    for (const { name } of network.outputs) network.outputGradient(name).fill(1)
    network.backward(parameters, observations, ROWS, gradient)
  } catch (error) {
    throw networkModuleError(file, untrainable(backend, messageOf(error)))
  }
  const nonFinite = network.outputs.find(({ name }) => !network.output(name).every(Number.isFinite))
  if (nonFinite !== undefined)
    throw networkModuleError(file, `its output ${nonFinite.name} is not finite for observations between -1 and 1.`)
  if (!gradient.data.every(Number.isFinite)) throw networkModuleError(file, 'its gradient is not finite for observations between -1 and 1.')
  if (network.idle.length > 0) {
    throw networkModuleError(file, `its weights ${network.idle.join(', ')} lead to none of its outputs; leave those layers out.`)
  }
  if (!network.sameForAllRows(parameters, observations, ROWS)) {
    throw networkModuleError(
      file,
      'its output logStd depends on the observation, and must be the same for all; leave it out, and one is added.',
    )
  }
}

function untrainable({ name, failures }: TfjsBackend, problem: string): string {
  const [, kernel] = /Kernel '(\w+)' not registered/.exec(problem) ?? []
  if (kernel === undefined) return `a pass through its model threw "${problem}".`
  const native = name === 'tensorflow' ? '' : `, or install the native backend (${INSTALL_NATIVE}) and use ${flag('backend', 'tensorflow')}`
  const advice = [...failures, `use other layers${native}`].join('; ')
  return `it has a layer that cannot be trained on the backend ${name} of TensorFlow.js, which lacks ${kernel}; ${advice}.`
}

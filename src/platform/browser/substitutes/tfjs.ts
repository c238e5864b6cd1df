/** Browser substitute that throws, because the page does not include TensorFlow.js, which custom networks need. */
import { GrapevineError } from '../../../util/errors.ts'

export function createTfjsEngine(): never {
  const what = 'This run trains a model that TensorFlow.js runs, and the page has none; join it with grapevine join.'
  throw new GrapevineError('engine_unavailable', 'local', what)
}

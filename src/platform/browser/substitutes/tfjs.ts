/** TensorFlow.js, which runs models of one's own, does not come with the page. */
import { GrapevineError } from '../../../util/errors.ts'

export function createTfjsEngine(): never {
  const what = 'This run trains a model that TensorFlow.js runs, and the page has none; join it with grapevine join.'
  throw new GrapevineError('engine_unavailable', 'local', what)
}

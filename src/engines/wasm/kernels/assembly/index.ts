/** What every build exports. */
export { axpy, dot, follow } from './arrays'
export { adam, rmsprop, sgd } from './optimisers'
export { peak } from './peak'
export { run } from './program'

/** What every build exports. */
export { axpy, dot, follow } from './arrays'
export { adam, rmsprop, sgd } from './optimisers'
export { repack } from './packing'
export { run } from './program'

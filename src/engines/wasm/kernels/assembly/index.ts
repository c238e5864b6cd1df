/** What every build exports. */
export { axpy, dot, follow, scaleChange } from './arrays'
export { adam, rmsprop, sgd } from './optimisers'
export { repack } from './packing'
export { run } from './program'

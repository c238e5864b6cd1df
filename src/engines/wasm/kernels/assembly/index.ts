/** What every build exports. */
export { allFinite, axpy, difference, dot, follow, largest, scale, squares } from './arrays'
export { decodeF16, encodeF16 } from './codecs/f16'
export { decodeInt8, encodeInt8 } from './codecs/int8'
export { adam, rmsprop, sgd } from './optimisers'
export { peak } from './peak'
export { run } from './program'

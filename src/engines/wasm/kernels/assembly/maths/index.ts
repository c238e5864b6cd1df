/** What only the deterministic build exports: the kernels of averaging (arrays.ts two folders up) and of learn/maths (workspace.ts there). */
export { allFinite, difference, largest, scale, squares } from '../arrays'
export { decodeF16, encodeF16 } from '../codecs/f16'
export { decodeInt8, encodeInt8 } from '../codecs/int8'
export { categorical, categoricalGradient } from './categorical'
export { gaussianActions, gaussianGradient, gaussianLogProbs } from './gaussian'
export { clippedSurrogate, standardise, valueLoss } from './losses'
export { normals } from './normals'
export { pick } from './pick'

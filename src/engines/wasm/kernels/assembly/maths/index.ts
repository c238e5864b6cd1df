/**
 * The exports that only the deterministic build has: the kernels for averaging (called by ../../arrays.ts) and for learn/maths (called
 * through ../../workspace.ts).
 */
export { allFinite, difference, largest, scale, squares } from '../arrays'
export { addBlocks, roundBlocks } from '../codecs/bits'
export { decodeF16, encodeF16 } from '../codecs/f16'
export { decodeInt8, encodeInt8 } from '../codecs/int8'
export { categorical, categoricalGradient } from './categorical'
export { gaussianActions, gaussianGradient, gaussianLogProbs } from './gaussian'
export { standardise, valueLoss } from './losses'
export { normals } from './normals'
export { pick } from './pick'
export { squashedGradient, squashedSample } from './squashed'
export { surrogate } from './surrogate'

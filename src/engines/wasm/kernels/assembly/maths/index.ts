/** What only the deterministic build exports: the kernels of learn/maths, whose arrays lie in a workspace (workspace.ts two folders up). */
export { categorical, categoricalGradient } from './categorical'
export { gaussianActions, gaussianGradient, gaussianLogProbs } from './gaussian'
export { clippedSurrogate, standardise, valueLoss } from './losses'
export { normals } from './normals'

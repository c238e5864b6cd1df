/** Options of a test that needs native TensorFlow: it is skipped where that is not installed, except in CI. */
import { nativePackages } from '../../src/util/tensorflow-installation.ts'

export const WITH_TENSORFLOW = {
  skip: process.env.CI !== 'true' && nativePackages().length === 0 && 'tfjs-node is not installed; scripts/setup-tfjs-node.sh does that',
}

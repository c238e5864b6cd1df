/** Options of a test that needs a WebGPU adapter: it is skipped where there is none, except in CI, which has the software adapter lavapipe. */
import { mayHaveGpu } from '../../src/engines/webgpu/presence.ts'

export const WITH_WEBGPU = {
  skip:
    process.env.CI !== 'true' && !process.env.VK_DRIVER_FILES && !mayHaveGpu() && 'no GPU, and VK_DRIVER_FILES names no software adapter',
}

/** The texts with which `start` and `status` say which kernels compute a peer's networks, and how to enable the native kernels. */
import type { KernelBuild } from '../engines/wasm/kernels/load.ts'
import type { NativeObstacle } from '../engines/wasm/kernels/native.ts'
import type { KernelsInUse } from '../observe/events.ts'
import { flag } from '../util/advice.ts'

const NAMES: Readonly<Record<KernelBuild, string>> = {
  avx512: 'native (AVX-512)',
  avx2: 'native (AVX2)',
  wide: 'WebAssembly (wide, 256 bits)',
  relaxed: 'WebAssembly (relaxed, 128 bits)',
  deterministic: 'WebAssembly (deterministic, 128 bits)',
}

const ADVICE: Readonly<Record<NativeObstacle, string>> = {
  platform: 'the native ones need Linux on x86-64',
  'not in package': 'this package was built without the faster native ones: install gcc, and build and install it again on Linux on x86-64',
  'not compiled': 'for the faster native ones, install gcc and run npm run build',
  forbidden: 'for the faster native ones, run Node without --no-addons (see NODE_OPTIONS)',
  unloadable:
    'the addon with the faster native ones does not load: build Grapevine again on this machine, in a folder that allows programs to run',
  cpu: 'the native ones need a CPU with AVX2 and FMA',
}

export function kernelsInUse(build: KernelBuild, obstacle: NativeObstacle | null, deterministic: boolean): KernelsInUse {
  if (build === 'avx2' || build === 'avx512') return { build, native: true, fixable: false, summary: NAMES[build] }
  const passedOver = deterministic
    ? `${flag('deterministic', true)} excludes the native ones`
    : 'the native ones are installed, but failed the check of their results at the start'
  const fixable = !deterministic && obstacle !== null && obstacle !== 'platform' && obstacle !== 'cpu'
  return { build, native: false, fixable, summary: `${NAMES[build]}; ${obstacle === null ? passedOver : ADVICE[obstacle]}` }
}

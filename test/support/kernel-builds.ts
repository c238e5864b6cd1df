/** The builds of the kernels that this machine runs. */
import { runsNatively } from '../../src/engines/wasm/kernels/native.ts'

export const NATIVE_BUILDS = (['avx2', 'avx512'] as const).filter(runsNatively)

export const BUILDS = ['relaxed', 'deterministic', 'wide', ...NATIVE_BUILDS] as const

export const withoutNative = NATIVE_BUILDS.length === 0 && 'the native kernels need Linux on x86-64 with AVX2, and a C compiler at npm ci'

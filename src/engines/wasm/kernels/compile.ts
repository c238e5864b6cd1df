/**
 * Compiles kernels with V8's optimising compiler at once, instead of after a warm-up. The first call is then as fast as later ones, so
 * timing right after loading measures the code that will run. Compiling all kernels takes 20 ms.
 *
 * With `wide`, V8 also merges adjacent 128-bit operations into 256-bit ones (on x86 with AVX2; elsewhere nothing happens).
 * That V8 pass is experimental. So its flag is set only while this one module is compiled, and the module's results are compared with an
 * ordinary build's before it is used (engines/wasm/builds.ts).
 *
 * On a V8 version whose flags were not tested, the kernels are compiled like any module, and are optimised after a warm-up.
 */
import { triedV8, withFlags } from '../../../util/threads/v8-flags.ts'

/**
 * From this V8 version on, V8 aborts if --liftoff (its quick, unoptimised compiler) or --wasm-inlining changes while it optimises another
 * module in the background. The tier mask is used instead: a flag with one bit per function that selects the optimising compiler, and is
 * read once per function. It covers the first 32 functions, so the module compiled with `wide` must have no more; later functions are
 * optimised only after a warm-up.
 */
const V8_THAT_NEEDS_LIFTOFF = 14

const EAGER = [(triedV8 ?? 0) >= V8_THAT_NEEDS_LIFTOFF ? '--wasm-tier-mask-for-testing=-1' : '--no-liftoff', '--no-wasm-lazy-compilation']
/** V8 for other processors has no such flag, and prints an error when it is set. */
const WIDE = process.arch === 'x64' ? ['--experimental-wasm-revectorize'] : []

export function compileEagerly(bytes: Uint8Array<ArrayBuffer>, wide: boolean): WebAssembly.Module {
  return withFlags(wide ? [...EAGER, ...WIDE] : EAGER, () => new WebAssembly.Module(bytes))
}

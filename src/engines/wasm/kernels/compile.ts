/**
 * Compiles kernels with V8's optimising compiler at once, instead of after they have run for a while. The first call is then as fast as the last, and
 * a measurement right after loading shows the code that will run. All kernels together take two hundredths of a second.
 *
 * With `wide`, V8 also turns neighbouring 128-bit operations into 256-bit ones (on x86 with AVX2, from Node 22 on; elsewhere nothing happens). That
 * pass of V8 is experimental. The flag is therefore up only while this one module is compiled, and the results of such a module are compared with
 * those of an ordinary one before it is used (engines/wasm/builds.ts).
 *
 * On a V8 whose flags were not tried the kernels are compiled as any module is, and optimised once they have run for a moment.
 */
import { triedV8, withFlags } from '../../../util/threads/v8-flags.ts'

/**
 * From this version on V8 aborts if --liftoff or --wasm-inlining changes while it optimises any other module in the background. The mask is read once
 * for each function. It reaches the first 32, which must be all of the wide build; further ones are optimised once they have run.
 */
const V8_THAT_NEEDS_LIFTOFF = 14

const EAGER = [(triedV8 ?? 0) >= V8_THAT_NEEDS_LIFTOFF ? '--wasm-tier-mask-for-testing=-1' : '--no-liftoff', '--no-wasm-lazy-compilation']
/** V8 for other processors has no such flag, and prints an error when it is set. */
const WIDE = process.arch === 'x64' ? ['--experimental-wasm-revectorize'] : []

export function compileEagerly(bytes: Uint8Array<ArrayBuffer>, wide: boolean): WebAssembly.Module {
  return withFlags(wide ? [...EAGER, ...WIDE] : EAGER, () => new WebAssembly.Module(bytes))
}

/** The built package of the current sources, from which a daemon starts sooner than from the sources. The runner builds it once for all files. */
import { join } from 'node:path'
import { builtFolder } from '../../src/launch/package.ts'

process.env.GRAPEVINE_TEST_BUILD ??= await builtFolder()

/** The most that the tarball may grow to, in bytes, of which amaro takes 1.2 MB. It needs no other package; Dawn is optional. */
export const MAX_PACKED_BYTES = 4_700_000

export const BUILD = process.env.GRAPEVINE_TEST_BUILD
export const BUILT_LAUNCHER = join(BUILD, 'lib/cli/grapevine.cjs')

/** Lets the processes of the built package share V8's compiled code. */
export const NODE_COMPILE_CACHE = join(import.meta.dirname, '../../node_modules/.cache/grapevine/compiled')

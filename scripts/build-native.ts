/**
 * Compiles the native kernels (src/engines/wasm/kernels/native) with the C compiler in CC, or `cc`. Grapevine runs without them, so a missing or
 * failing compiler is reported and fails nothing.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '../src/util/errors.ts'

const SOURCES = join(import.meta.dirname, '../src/engines/wasm/kernels/native')

/** Without a C library, so that the module loads beside any. */
const FLAGS = [
  '-O3',
  '-std=gnu11',
  '-Wall',
  '-Wextra',
  '-fPIC',
  '-fvisibility=hidden',
  '-ffreestanding',
  '-fno-stack-protector',
  '-fno-math-errno',
]

const OBJECTS = {
  'avx2.o': ['-DLANES=8', '-DRUN=runAvx2', '-mavx2', '-mfma'],
  'avx512.o': ['-DLANES=16', '-DRUN=runAvx512', '-mavx512f', '-mavx512dq', '-mfma'],
}

/** The module's bytes; null where it cannot be compiled. */
export function compileAddon(command: string = process.env.CC || 'cc'): Uint8Array | null {
  const cwd = mkdtempSync(join(tmpdir(), 'grapevine-native-'))
  const [compiler = '', ...given] = command.split(' ')
  const compile = (...args: string[]) => execFileSync(compiler, [...given, ...FLAGS, ...args], { cwd, stdio: 'inherit' })
  try {
    for (const [object, flags] of Object.entries(OBJECTS)) compile(...flags, '-c', join(SOURCES, 'kernels.c'), '-o', object)
    compile('-shared', '-nostdlib', '-s', join(SOURCES, 'addon.c'), ...Object.keys(OBJECTS), '-lgcc', '-o', 'addon.node')
    return readFileSync(join(cwd, 'addon.node'))
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code === 'ENOENT' ? `there is no ${compiler}` : messageOf(error)
    console.log(`kernels: the optional native kernels are left out (${why}). For faster training, install gcc and run npm run build.`)
    return null
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
}

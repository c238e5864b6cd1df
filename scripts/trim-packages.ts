/** The last step of `npm ci`: deletes 150 MB that installed packages bring and that neither they nor this project use. */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'

const packages = join(import.meta.dirname, '../node_modules')

// The C headers of Node.
for (const name of namesIn('node/node_modules')) {
  if (name.startsWith('node-')) remove(`node/node_modules/${name}/include`)
}
// Binaryen's nine commands, each a whole copy of it. The compiler of the kernels imports the library.
for (const name of namesIn('binaryen/bin')) {
  if (name.startsWith('wasm')) remove(`binaryen/bin/${name}`, ...['', '.cmd', '.ps1'].map((ending) => `.bin/${name}${ending}`))
}

function namesIn(folder: string): string[] {
  return existsSync(join(packages, folder)) ? readdirSync(join(packages, folder)) : []
}

function remove(...paths: readonly string[]): void {
  for (const path of paths) rmSync(join(packages, path), { recursive: true, force: true })
}

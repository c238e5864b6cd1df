/**
 * Starting under `ulimit -v` on Linux. V8 reserves 10 GiB of addresses for each WebAssembly memory unless Node was started with other flags, so this
 * comes before anything is loaded. Without a limit nothing changes. util/threads/address-space.ts divides the addresses afterwards.
 */
const { readFileSync } = require('node:fs')
const { availableParallelism } = require('node:os')

const NO_GUARDS = '--disable-wasm-trap-handler'
/** Node, a peer's threads and a small network fit into this. */
const LEAST_KIB = 3000000
/** Without NO_GUARDS not even the two memories of libp2p's ciphers fit into less. */
const LEAST_GUARDED_KIB = 22000000
/** With this much for each core and four more, the guards of every thread fit, and the kernels keep their full speed. */
const AMPLE_KIB_PER_CORE = 32000000
/** One memory may take this share of the limit: libraries reserve all that they may, in several threads. */
const MEMORY_SHARE = 1 / 16
const PAGE_KIB = 64
const MOST_PAGES = 65536
/** glibc reserves 64 MiB for each arena, and makes up to eight arenas per core. */
const MALLOC_ARENA_MAX = '4'

function limitKib() {
  try {
    return Number(/^Max address space +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))[1]) / 1024
  } catch (_) {
    return null
  }
}

/** null, or a sentence that names the limit. With `mayRestart`, Node replaces itself by one with the flags, keeping its pid, and this does not return. */
module.exports = function fitAddressLimit(mayRestart) {
  const kib = process.platform === 'linux' ? limitKib() : null
  if (kib === null || kib >= AMPLE_KIB_PER_CORE * (availableParallelism() + 4)) return null
  const limited = `grapevine cannot start with its address space limited by ulimit -v ${kib}`
  if (kib < LEAST_KIB) return `${limited}: raise that to ${LEAST_KIB} (KiB) or more.`
  if (process.execArgv.includes(NO_GUARDS)) return null
  const flags = [NO_GUARDS, `--wasm-max-mem-pages=${Math.min(MOST_PAGES, Math.floor((MEMORY_SHARE * kib) / PAGE_KIB))}`]
  if (mayRestart && process.execve) {
    const words = [process.execPath, ...flags, ...process.execArgv, ...process.argv.slice(1)]
    process.execve(process.execPath, words, { MALLOC_ARENA_MAX, ...process.env })
  }
  if (kib >= LEAST_GUARDED_KIB || String(process.env.NODE_OPTIONS).includes(NO_GUARDS)) return null
  return `${limited}: lift the limit, or ${mayRestart ? 'use Node 22.15 or newer' : `start node with ${flags.join(' ')}`}.`
}

/**
 * Lets Grapevine start under `ulimit -v` on Linux. V8 reserves 10 GiB of address space for each WebAssembly memory unless Node was started
 * with other flags, so this runs before anything is loaded. Without a limit it does nothing. util/threads/address-space.ts later divides
 * the address space.
 */
const { readFileSync } = require('node:fs')
const { availableParallelism } = require('node:os')

const NO_GUARDS = '--disable-wasm-trap-handler'
/** The smallest usable limit, in KiB. Node, a peer's threads and a small network fit in it. */
const LEAST_KIB = 3000000
/** The smallest usable limit without NO_GUARDS, in KiB. Below it, not even the two WebAssembly memories of libp2p's ciphers fit. */
const LEAST_GUARDED_KIB = 22000000
/** With this many KiB per core, plus four extra shares, the guard regions of every thread fit, and the kernels keep their full speed. */
const AMPLE_KIB_PER_CORE = 32000000
/** The share of the limit that one WebAssembly memory may reserve. Libraries reserve their maximum, in several threads. */
const MEMORY_SHARE = 1 / 16
const PAGE_KIB = 64
const MOST_PAGES = 65536
/** Limits glibc's malloc arenas. It reserves 64 MiB for each, and by default creates up to eight per core. */
const MALLOC_ARENA_MAX = '4'

function limitKib() {
  try {
    return Number(/^Max address space +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))[1]) / 1024
  } catch (_) {
    return null
  }
}

/**
 * Returns null if Grapevine can run, or else an error message that names the limit. With `mayRestart`, the process may replace itself with
 * a Node that has the needed flags and the same pid; this function then does not return.
 */
module.exports = function fitAddressLimit(mayRestart) {
  const kib = process.platform === 'linux' ? limitKib() : null
  if (kib === null || kib >= AMPLE_KIB_PER_CORE * (availableParallelism() + 4)) return null
  const limited = `grapevine cannot start with its address space limited by ulimit -v ${kib}`
  if (kib < LEAST_KIB) return `${limited}: raise that to ${LEAST_KIB} (KiB) or more.`
  if (process.execArgv.includes(NO_GUARDS)) return null
  const flags = [NO_GUARDS, `--wasm-max-mem-pages=${Math.min(MOST_PAGES, Math.floor((MEMORY_SHARE * kib) / PAGE_KIB))}`]
  if (mayRestart) {
    const words = [process.execPath, ...flags, ...process.execArgv, ...process.argv.slice(1)]
    process.execve(process.execPath, words, { MALLOC_ARENA_MAX, ...process.env })
  }
  if (kib >= LEAST_GUARDED_KIB || String(process.env.NODE_OPTIONS).includes(NO_GUARDS)) return null
  return `${limited}: lift the limit, or start node with ${flags.join(' ')}.`
}

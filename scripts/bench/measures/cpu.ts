/** CPU time of a run. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'

/** Places in /proc/PID/stat, counted from the field after the program's name. */
const [PARENT, USER_TICKS, SYSTEM_TICKS] = [1, 11, 12]
const TICKS_PER_SECOND = 100

/** CPU seconds since it was made, of this process and of `others`, without what ran inside `without`. */
export class CpuWatch {
  readonly #others: readonly number[]
  #zero = 0

  constructor(others: readonly number[] = []) {
    this.#others = others
    this.#zero = this.seconds
  }

  get seconds(): number {
    const { user, system } = process.cpuUsage()
    return this.#others.reduce((sum, pid) => sum + processSeconds(pid), (user + system) / 1e6) - this.#zero
  }

  without<T>(run: () => T): T {
    const before = this.seconds
    const result = run()
    this.#zero += this.seconds - before
    return result
  }
}

/** CPU seconds of a process. Linux only; 0 elsewhere, and after its exit. */
function processSeconds(pid: number): number {
  const stat = statOf(pid)
  return ((stat[USER_TICKS] ?? 0) + (stat[SYSTEM_TICKS] ?? 0)) / TICKS_PER_SECOND
}

/** The processes below this one, such as environment workers. Linux only; none elsewhere. */
export function descendants(of = process.pid): number[] {
  const all = existsSync('/proc/self/stat') ? readdirSync('/proc').map(Number).filter(Number.isInteger) : []
  const children = Map.groupBy(all, (pid) => statOf(pid)[PARENT])
  const below = (pid: number): number[] => children.get(pid)?.flatMap((child) => [child, ...below(child)]) ?? []
  return below(of)
}

/** Empty for a process that has exited. */
function statOf(pid: number): readonly number[] {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ').map(Number)
  } catch {
    return []
  }
}

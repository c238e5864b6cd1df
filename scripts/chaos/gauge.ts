/**
 * What a CPU second is worth while a case runs. Hosts of virtual machines change a processor's speed by a third within a minute, and work per
 * CPU second changes with it; a thread beside the case does the same small work ten times a second and says what that takes.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isMainThread, Worker, workerData } from 'node:worker_threads'
import { threadCpuMs } from '../../src/platform/node/threads/thread-cpu.ts'

/** One piece of work: products over 64 kB, as much as a layer of weights; about 5 ms. */
const VALUES = 16_384
const PASSES = 300
const PAUSE_MS = 95

/** Where the gauge's speed moves by more than this share during a fault, the learner's rate says nothing about the fault. */
const GAUGE_STEADY = 0.2

/** What the thread has done: pieces, and the milliseconds on a processor that they took. */
export interface Done {
  readonly pieces: number
  readonly cpuMs: number
}

export class Gauge {
  readonly #shared = new Float64Array(new SharedArrayBuffer(16))
  readonly #worker = new Worker(new URL(import.meta.url), { workerData: this.#shared })

  read(): Done {
    const [pieces = 0, cpuMs = 0] = this.#shared
    return { pieces, cpuMs }
  }

  async stop(): Promise<void> {
    await this.#worker.terminate()
  }
}

/** Pieces of work in a CPU second between two readings. */
export function speedBetween(before: Done, after: Done): number {
  return ((after.pieces - before.pieces) / (after.cpuMs - before.cpuMs)) * 1_000
}

/**
 * Whether a learner kept `share` of its rate; `ratio` is its rate and `speed` the gauge's, both over those before the fault. A slower gauge lowers
 * what is asked, by GAUGE_STEADY at most. A run whose gauge moved further, either way, is inconclusive and does not pass.
 */
export function judgeRate(ratio: number, speed: number, share: number): { readonly ok: boolean; readonly inconclusive?: true } {
  if (!(Math.abs(speed - 1) <= GAUGE_STEADY)) return { ok: false, inconclusive: true }
  return { ok: ratio >= share * Math.min(1, speed) }
}

async function workOn(shared: Float64Array): Promise<void> {
  const values = Float32Array.from({ length: VALUES }, (_, i) => Math.sin(i))
  for (;;) {
    for (let pass = 0; pass < PASSES; pass++) {
      let sum = 0
      for (let i = 0; i < VALUES; i++) sum += values[i]! * values[i]!
      values[pass] = Math.sin(sum)
    }
    await sleep(PAUSE_MS)
    // The kernel has counted the whole piece only when the thread has slept.
    shared[1] = threadCpuMs() ?? Number.NaN
    shared[0]!++
  }
}

if (!isMainThread && workerData instanceof Float64Array) await workOn(workerData)

/** Times a network on a GPU and on the CPU, in a process of its own (entries/gpu-trial-worker.ts). */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Adapter } from '../../../engines/webgpu/commands.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { IS_SOURCE, ownEntry, ownFile } from '../../../util/own-files.ts'

/** A GPU compiles a large network within seconds, and a software adapter within a minute or two. */
const DEADLINE_MS = { hardware: 60_000, software: 300_000 }

export interface TrialJob {
  /** `GpuUse.index` */
  readonly index: number
  /** Whether a software adapter is timed too. */
  readonly takesSoftware: boolean
  /** What to time, or null to only open the adapter. */
  readonly work: {
    readonly network: NetworkSpec
    readonly minibatch: number
    readonly environments: number
    readonly holdsFrames: boolean
  } | null
}

export interface Times {
  readonly updateMs: number
  /** A forward pass for one environment, and for all. */
  readonly actingMs: readonly [number, number]
}

export interface Trial {
  /** Absent if none could be opened. */
  readonly adapter?: Adapter
  /** Why there is no adapter, or why it cannot run the network, as a clause. */
  readonly failure?: string
  /** The CPU's times are those of one core. */
  readonly times?: { readonly gpu: Times; readonly cpu: Times }
}

/** Rejects only with the reason of `signal`. */
export function tryGpu(job: TrialJob, signal?: AbortSignal): Promise<Trial> {
  const loader = IS_SOURCE ? ['--require', fileURLToPath(ownFile('platform/node/strip-cache.cjs'))] : []
  const entry = fileURLToPath(ownEntry('platform/node/entries/gpu-trial-worker'))
  const timeout = DEADLINE_MS[job.takesSoftware ? 'software' : 'hardware']
  return new Promise((resolve, reject) => {
    const options = { timeout, signal, killSignal: 'SIGKILL', windowsHide: true } as const
    const { stdin } = execFile(process.execPath, [...loader, entry], options, (error, stdout) => {
      // A driver may print before the result.
      const result = /\{"(?:adapter|failure)".*\}$/.exec(stdout)?.[0]
      if (signal?.aborted) reject(signal.reason)
      else resolve(result ? JSON.parse(result) : { failure: `the GPU's driver ${error?.killed ? 'did not answer' : 'crashed'} in a trial` })
    })
    stdin!.on('error', () => undefined).end(JSON.stringify(job))
  })
}

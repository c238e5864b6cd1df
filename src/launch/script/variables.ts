/** The environment variables of a script that runs as a launched peer: its rank, its share of the cores, and its GPU. */
import { outputOf } from '../setup/output.ts'

export interface ScriptPeer {
  /** The interpreter and its arguments. */
  readonly words: readonly string[]
  /** The rank among all peers. The launcher has rank 0. */
  readonly rank: number
  /** The peer's index among the peers on its machine, from 0. */
  readonly number: number
  /** The number of CPU cores for this peer. Absent if the peer has the machine to itself. */
  readonly cores?: number | undefined
}

export async function scriptVariables({ rank, number, cores }: ScriptPeer, env: NodeJS.ProcessEnv): Promise<NodeJS.ProcessEnv> {
  const gpus = await gpusOf(env)
  return {
    ...(cores === undefined ? {} : { OMP_NUM_THREADS: String(cores) }),
    ...env,
    ...(gpus.length > 1 ? { CUDA_VISIBLE_DEVICES: gpus[number % gpus.length] } : {}),
    GRAPEVINE_RANK: String(rank),
    PYTHONUNBUFFERED: '1',
  }
}

/** The GPUs in the login's CUDA_VISIBLE_DEVICES, or all GPUs if that is not set. */
async function gpusOf(env: NodeJS.ProcessEnv): Promise<string[]> {
  if (env.CUDA_VISIBLE_DEVICES !== undefined) return env.CUDA_VISIBLE_DEVICES.match(/[^,\s]+/g) ?? []
  return (await outputOf('nvidia-smi', ['-L'], env))?.match(/(?<=^GPU )\d+/gm) ?? []
}

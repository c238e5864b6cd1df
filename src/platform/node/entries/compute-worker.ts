/** Entry point of the helper thread, which hashes, encodes and processes large arrays for the main thread. */
import { runPass } from '../../../average/threaded-passes.ts'
import { sealPieces } from '../../../store/formats/sealed-tensors.ts'
import { arrayBytes, Garbage } from '../../../util/garbage.ts'
import { takeMadeBytes } from '../../../util/memory.ts'
import { parameterDigest } from '../../../util/sha256.ts'
import { chunkDigests, freezeReplica } from '../../../wire/frozen.ts'
import { HELPER_GARBAGE_BYTES } from '../limits.ts'
import { serveCalls } from '../threads/serve-calls.ts'

const garbage = new Garbage(HELPER_GARBAGE_BYTES)

/**
 * Wraps `work` so that the sizes of its arguments and result count towards the next garbage collection. The wrapper also returns
 * `madeBytes`, the shared memory that the call allocated.
 */
function counted<Args extends unknown[], Result>(work: (...args: Args) => Result) {
  return (...args: Args) => {
    const result = work(...args)
    garbage.add(args.reduce((sum: number, arg) => sum + arrayBytes(arg), arrayBytes(result)))
    return { result, madeBytes: takeMadeBytes() }
  }
}

const calls = {
  digest: counted((values: Float32Array) => parameterDigest(values)),
  chunkDigests: counted(chunkDigests),
  freeze: counted(freezeReplica),
  sealTensors: counted(sealPieces),
  pass: counted(runPass),
}

export type ComputeCalls = typeof calls

serveCalls(calls, {
  transfer: {
    freeze: ({ result }) => [result.body.buffer],
    sealTensors: ({ result }) => [...new Set(result.map(({ buffer }) => buffer))],
  },
})

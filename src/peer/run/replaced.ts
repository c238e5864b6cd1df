/** Saves a replica before another peer's replaces it, as a checkpoint with only the parts needed to act. */
import { replicaState } from '../../learn/state.ts'
import type { Replica } from '../../ports/replica.ts'
import { checkpointFile } from '../../store/checkpoint-file.ts'
import { KEPT_CHECKPOINTS } from '../../store/limits.ts'
import { digitsOf, listNumbered, nextName } from '../../store/numbered-files.ts'
import type { PeerPorts, Run } from './run.ts'

const FOLDER = 'replaced'
const ENDING = 'safetensors'

/** Saves `replica`, and returns the file's name in the data folder. Only the last KEPT_CHECKPOINTS such files of a run are kept. */
export async function keepReplaced(replica: Replica, run: Run, { storage, network, clock, workers }: PeerPorts): Promise<string> {
  const { steps, updates, episodes, returnMean } = run.learner.progress()
  // The checkpoint's metadata. `version` is the update count. `incarnation`, which rises at each restart, is not recorded here.
  const facts = {
    run: run.id,
    peer: network.id,
    incarnation: 0,
    savedAtUnixSeconds: clock.unixSeconds(),
    version: replica.version,
    steps,
    updates,
    episodes,
    returnMean,
    evaluation: null,
  }
  const bytes = await workers.compute.sealTensors(checkpointFile({ facts, manifestBytes: run.manifestBytes, state: replicaState(replica) }))
  const before = await listNumbered(storage, FOLDER, ENDING)
  const name = nextName(before, FOLDER, digitsOf(run.id), ENDING)
  await storage.write(name, bytes)
  for (const old of before.filter((file) => file.run === digitsOf(run.id)).slice(KEPT_CHECKPOINTS - 1)) await storage.remove(old.name)
  return name
}

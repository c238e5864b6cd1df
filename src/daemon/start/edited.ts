/** Brings the data folder in line with an edit of the run's environment, before the peer trains. */
import { asOfEdit, checkpointFile } from '../../store/checkpoint-file.ts'
import { loadBest } from '../../store/checkpoints.ts'
import type { Running } from '../running.ts'
import type { Passed } from '../sample/gate.ts'
import { keepSample } from '../sample/stored.ts'

/** The sample is written last. After a crash in between, the difference is refused again, and no earlier return passes as a current one. */
export async function saveEdit(running: Running, passed: Passed | null): Promise<void> {
  const { peer, keeper, ports } = running
  await outdateBest(running)
  if (passed?.edited === undefined) return
  await keeper.checkpoint()
  await keepSample(ports.storage, peer.run.id, passed.edited.sample, peer.run.joined ? 'accepted' : 'run')
}

/** The best policy from before the edit stays a candidate, without its score. The export that `train` left of it is removed. */
async function outdateBest({ peer: { run }, ports: { storage, workers } }: Running): Promise<void> {
  // A damaged best checkpoint is reported by the commands that need it.
  const best = await loadBest(storage, run.id).catch(() => null)
  if (best === null || best.facts.edit?.id === run.edit?.id) return
  await storage.remove(best.name.replace(/^checkpoints\//, 'exports/'))
  await storage.write(best.name, await workers.compute.sealTensors(checkpointFile(asOfEdit(best, run.edit))))
}

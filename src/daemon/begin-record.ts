/** Starts recording a daemon's run for `grapevine report`. */
import { withSeals } from '../envs/identity/privacy/arguments.ts'
import { shownSettings } from './private-values.ts'
import type { RecordKeeper } from './record-keeper.ts'
import type { Running } from './running.ts'

export async function beginRecord(
  record: RecordKeeper,
  { peer: own, ports: { storage }, settings, status }: Pick<Running, 'peer' | 'ports' | 'settings' | 'status'>,
  incarnation: number,
): Promise<void> {
  const { run } = own
  const { peer, version } = status()
  await record.begin({
    storage,
    run: {
      peer,
      run: run.id,
      version,
      manifest: withSeals(run.manifest, run.manifest.nonce),
      settings: shownSettings(settings, run.manifest.environment),
    },
    incarnation,
    steps: run.learner.progress().steps,
    status,
    onProgress: (listener) => run.learner.onProgress(({ steps, returnMean }) => listener(steps, returnMean)),
    statistics: () => own.statistics(),
  })
  const seconds = record.earlierSeconds(!run.joined)
  if (seconds !== undefined) own.ledger.own.noteRunSeconds(seconds)
}

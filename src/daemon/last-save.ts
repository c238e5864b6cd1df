/** Says what became of a last checkpoint that the data folder did not take, and what the user can do. */
import type { Unsaved } from '../peer/keeper.ts'
import { resumeCommand, takingAdvice } from '../settings/machines/commands.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { caller, flag, resuming } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import type { RunManifest } from '../wire/manifest.ts'

/**
 * Returns the error with which the daemon ends. A rescued checkpoint is an error too, because a script expects it in the data folder. But
 * `train` returns the rescued policy with its folder, so there this function only warns, and returns null.
 */
export function unsavedError(
  unsaved: Unsaved,
  settings: PeerSettings,
  manifest: RunManifest,
  warn: (code: string, message: string) => void,
): GrapevineError | null {
  if (!('folder' in unsaved)) {
    const before = unsaved.savedSteps > 0 ? `; ${resuming()} continues from step ${unsaved.savedSteps.toLocaleString('en-US')}` : ''
    const message = `No last checkpoint could be written, so the policy that this peer ended with is not saved${before}. ${unsaved.reason}`
    return unsaved.isLate
      ? new GrapevineError('checkpoint_late', 'local', message)
      : new GrapevineError('checkpoint_failed', 'local', message)
  }
  const { folder, reason } = unsaved
  const where = `The last checkpoint could not be written to the data folder, and is saved in ${folder} instead. ${reason}`
  if (caller() === 'train') {
    warn('saved_elsewhere', `${where} The returned policy is from there, and ${flag('data-dir', folder)} continues its run.`)
    return null
  }
  const taking = manifest.program ? '' : `\nTo ${takingAdvice(settings, folder, manifest.environment.id)}`
  const message = `${where}\nTo resume the run there: ${resumeCommand(settings, folder, manifest)}${taking}`
  return new GrapevineError('saved_elsewhere', 'local', message, { folder })
}

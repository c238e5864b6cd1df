/** Resumes the run of a tab that was reloaded or reopened, in the same way that a daemon resumes from its data folder. */

import type { ObtainedRun } from '../../peer/joining/join.ts'
import { resumeRun } from '../../peer/joining/resume.ts'
import type { PeerPorts } from '../../peer/run/run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { saveAddresses } from '../../store/addresses.ts'
import { listCheckpoints } from '../../store/checkpoints.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { Invitation } from '../../wire/invitation.ts'

/**
 * Resumes the invited run from this browser's checkpoint. Returns null if there is no checkpoint of the run, or if all are damaged (which
 * is reported through `warn`). Other failures are those of `resumeRun`.
 */
export async function resumeInTab(
  { run, addresses }: Invitation,
  settings: PeerSettings,
  ports: PeerPorts,
  signal: AbortSignal,
  warn: (code: string, message: string) => void,
): Promise<ObtainedRun | null> {
  const runDigits = digitsOf(run)
  if (!(await listCheckpoints(ports.storage)).some((checkpoint) => checkpoint.run === runDigits)) return null
  await saveAddresses(ports.storage, run, addresses)
  try {
    return await resumeRun({ ...settings, run: { resume: true, runDigits } }, ports, 'this browser', signal, warn, addresses)
  } catch (error) {
    if (!(error instanceof GrapevineError && error.code === 'bad_checkpoint')) throw error
    warn('bad_checkpoint', `What this browser kept of the run is damaged, so the tab joins it again. ${messageOf(error)}`)
    return null
  }
}

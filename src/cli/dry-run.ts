/** What `--dry-run` prints: the manifest as far as it is known before the weights are drawn, the settings of this peer, and which of them are derived. */
import { stringify } from 'yaml'
import { requireFits } from '../learn/footprint.ts'
import { planRun } from '../peer/joining/create.ts'
import { planProgramRun } from '../peer/joining/program-run.ts'
import { defaultMemoryLimit } from '../platform/node/memory-watchdog.ts'
import { systemRandom } from '../platform/node/random.ts'
import { derivedOf, type Sources } from '../settings/derived.ts'
import type { PeerSettings } from '../settings/settings.ts'

/** The creator of a run has no id before its data folder is open. */
const NO_PEER_YET = 'this peer'

/** As YAML, or as one line of JSON. Throws what creating the run would throw before it allocates. */
export function dryRun(settings: PeerSettings, sources: Sources, json: boolean): string {
  const { run, typed: _, ...rest } = settings
  // A key that came with an invitation is secret, and not printed.
  const local = rest.swarmKey !== null && 'hex' in rest.swarmKey ? { ...rest, swarmKey: 'from the invitation' } : rest
  const printed = { ...runOf(settings), settings: local, derived: derivedOf(settings, sources) }
  return json ? `${JSON.stringify(printed)}\n` : stringify(printed, { aliasDuplicateObjects: false })
}

function runOf(settings: PeerSettings): object {
  const { run } = settings
  if ('join' in run) return { join: run.join }
  if ('resume' in run) return run
  if ('program' in run) return { manifest: { ...planProgramRun(run.program, systemRandom, NO_PEER_YET), nonce: undefined } }
  const plan = planRun(run.newRun, systemRandom, NO_PEER_YET, settings)
  requireFits(plan, settings, defaultMemoryLimit())
  return { manifest: { ...plan, nonce: undefined } }
}

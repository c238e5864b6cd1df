/**
 * Finds all that differs between this machine's environment and its run's, in files and in behaviour, and words it as one finding. A user
 * who accepts that finding has therefore seen all that it covers. Nothing is written here.
 */
import type { RunSample } from '../../envs/rehearsal/sample/format.ts'
import { sentence } from '../../envs/rehearsal/sample/texts.ts'
import type { EnteredRun } from '../../peer/run/run.ts'
import type { Storage } from '../../ports/storage.ts'
import { orSuccessor } from '../../settings/machines/successor.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { isAsAccepted } from './accepted.ts'
import { type Comparison, compareWith } from './comparison.ts'
import type { SampledEnvironment } from './environment.ts'

export interface Examining {
  readonly run: Omit<EnteredRun, 'environment'>
  readonly settings: PeerSettings
  readonly environment: SampledEnvironment
  readonly storage: Storage
  readonly signal: AbortSignal
}

export interface Examined {
  /** Null without a sample, or if its actions do not fit the environment. */
  readonly comparison: Comparison | null
  /** True if the environment fails the run's sample. */
  readonly playsDifferently: boolean
  /** What the user has not accepted before. `evidence` has whole sentences, and `message` adds the remedy. */
  readonly difference?: { readonly evidence: string; readonly message: string }
}

export async function examine(sample: RunSample | null, { run, settings, environment, storage, signal }: Examining): Promise<Examined> {
  const { id, manifest, joined, edit, changed } = run
  const otherwise = `${orSuccessor(settings, manifest)}. The same run can also continue in the changed environment`
  const comparing = { environment, joined, signal, otherwise, isEdited: (edit?.number ?? 0) > 0 }
  const comparison = sample && (await compareWith(sample, environment.player(), comparing))
  const finding = comparison?.finding?.code === 'environment_differs' ? comparison.finding : undefined
  const playsDifferently = finding !== undefined
  const ofPlay = joined && playsDifferently && (await isAsAccepted(storage, id, environment.player(), comparing)) ? undefined : finding
  if (changed === undefined) return { comparison, playsDifferently, ...(ofPlay && { difference: ofPlay }) }
  const isAlike = comparison?.report.played === true && comparison.finding === undefined
  const played = ofPlay?.evidence ?? (isAlike ? "A few episodes of random actions play as before, which may miss the change's effect." : [])
  const evidence = [sentence(changed.evidence), played].flat().join(' ')
  const message = `${evidence} ${sentence(changed.remedy + otherwise)}`
  return { comparison, playsDifferently, difference: { evidence, message } }
}

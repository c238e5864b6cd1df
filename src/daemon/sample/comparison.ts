/** Compares this machine's environment with a run's sample, and words what was found. It writes nothing and draws no consequence. */

import { fileClauses, listedDifference } from '../../envs/identity/files/difference.ts'
import { tooLargeText } from '../../envs/loading/listed-folders.ts'
import { FORWARDED_VARIABLE } from '../../envs/loading/variables.ts'
import type { RunSample } from '../../envs/rehearsal/sample/format.ts'
import { causesText, datedText, differsText, foundText, remedyText } from '../../envs/rehearsal/sample/texts.ts'
import { checkSample, type PlayApart } from '../../envs/rehearsal/sample/trials.ts'
import { GrapevineError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import type { SampleReport } from '../../wire/sample-report.ts'
import type { SampledEnvironment } from './environment.ts'
import { CLOCK_TICK_MS } from './limits.ts'
import { reportOf } from './reports.ts'

/** A finding, whose consequence is in util/findings/table.ts. */
interface SampleWarning {
  readonly code: 'environment_differs' | 'environment_dated' | 'folder_not_copied'
  /** The first sentence of `message`, which says what differs. */
  readonly evidence: string
  readonly message: string
}

export interface Comparison {
  readonly report: SampleReport
  readonly finding?: SampleWarning
}

export interface Comparing {
  readonly environment: SampledEnvironment
  /** False if this peer created the run. */
  readonly joined: boolean
  readonly signal: AbortSignal
  /** True if the sample was recorded after an edit, and not when the run was created. */
  readonly isEdited?: boolean
  /** As for `remedyText`. */
  readonly otherwise?: string
}

/** Resolves with null if the sample's actions do not fit the environment. Rejects if `signal` aborts. */
export async function compareWith(
  sample: RunSample,
  play: PlayApart,
  { environment, joined, signal, isEdited, otherwise }: Comparing,
): Promise<Comparison | null> {
  const tick = () => systemClock.sleep(CLOCK_TICK_MS, signal).catch(() => undefined)
  const found = await checkSample(play, sample, tick).catch((error: unknown) =>
    error instanceof GrapevineError && error.code === 'bad_sample' ? null : ('unplayable' as const),
  )
  signal.throwIfAborted()
  if (found === null) return null
  // A file that cannot be read proves nothing about the files that the environment does read.
  const listed = sample.listed.length === 0 ? [] : await environment.listed().catch(() => [])
  signal.throwIfAborted()
  const files = listedDifference(sample.listed, listed)
  const count = files.changed.length + files.missing.length + files.extra.length
  const report = reportOf(sample, found, count)
  const before = isEdited && !joined ? 'when the last edit was accepted' : `${joined ? 'where' : 'when'} the run was created`
  const ofPlay = typeof found === 'string' ? [] : [foundText(found, sample, 'here', before)]
  const clauses = [...ofPlay, ...fileClauses(files).map((clause) => `in a folder that it lists, ${clause}`)]
  if (clauses.length === 0) return { report }

  const evidence = differsText(environment.id, 'this peer', clauses)
  const forwarded = process.env[FORWARDED_VARIABLE]?.split(',').filter(Boolean)
  const variables = count > 0 ? [] : environment.variables(forwarded ?? [])
  if (count === 0 && variables.length === 0 && environment.readsDate)
    return { report: { played: true, files: 0 }, finding: { code: 'environment_dated', evidence, message: datedText(evidence) } }
  const remedy = remedyText({ hasFiles: count > 0, variables, forwarded, joined, otherwise })
  const message = [evidence, ...(count > 0 ? [] : [causesText(variables)]), remedy].join(' ')
  return { report, finding: { code: 'environment_differs', evidence, message } }
}

/** The finding of a host whose environment lists a folder that was too large to be copied. Null on any other peer. */
export function uncopiedFolder(environment: SampledEnvironment): Comparison | null {
  const [folder] = environment.lacked()
  if (folder === undefined) return null
  const message = tooLargeText(folder)
  return { report: { played: false, files: 0, uncopied: true }, finding: { code: 'folder_not_copied', evidence: message, message } }
}

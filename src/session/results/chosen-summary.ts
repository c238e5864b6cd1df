/** Lets a run's summary describe the policy that its data folder has chosen since the summary was made. Nothing is played or written. */
import { resolve } from 'node:path'
import { folderStorage } from '../../platform/node/storage.ts'
import type { RunAt } from '../../ports/hosts.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { hasChoices } from '../../store/choices.ts'
import { GrapevineError } from '../../util/errors.ts'
import { summaryOfPolicy, summaryOfScore } from '../train/summary.ts'

/** `run` must not be empty. Returns `summary` itself if no stored choice applies, or if the run's checkpoints cannot be read. */
export async function chosenSummary({ path, run }: RunAt, summary: RunSummary): Promise<RunSummary> {
  if (!(await hasChoices(folderStorage(resolve(path)), run))) return summary
  const { alreadyChosen, scoredLast } = await import('../../daemon/results/run-policy.ts')
  try {
    const chosen = await alreadyChosen(path, run)
    const scored = summary.source === 'training' && chosen?.isLast !== false ? await scoredLast(path, run) : null
    if (scored !== null) return summaryOfScore(scored.checkpoint.facts, scored, summary)
    return chosen === null ? summary : summaryOfPolicy(chosen.checkpoint.facts, chosen, summary)
  } catch (error) {
    if (error instanceof GrapevineError) return summary
    throw error
  }
}

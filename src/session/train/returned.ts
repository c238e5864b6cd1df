/** The policy that a call of `train` returns. It is the one that `grapevine export` gives, unless the call asks for the last. */

import { type Chosen, chosenCheckpoint, policyOfChosen, type RunRequest } from '../../daemon/results/run-policy.ts'
import { fetchHosts } from '../../launch/asking/folder-hosts.ts'
import type { PeerEvent } from '../../observe/events.ts'
import type { RunSummary } from '../../ports/summary.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import type { SavedPolicy } from '../../saved/saved-policy.ts'
import { earlyAssignments, typedOptions } from '../../settings/assignments.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { flag, inTypeScript } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { SessionEvent } from './events.ts'
import { keepExports, returnedExport } from './kept-exports.ts'
import type { TrainRequest } from './request.ts'
import { summaryOfPolicy } from './summary.ts'

type Say = (event: SessionEvent | PeerEvent) => void

export interface Returned {
  readonly chosen: Chosen
  readonly policy: SavedPolicy
}

/** What is known about the daemon that has just stopped. */
interface Ended {
  readonly folder: string
  readonly summary: RunSummary | null
  readonly settings?: PeerSettings
  /** The best candidate, if the run is a hyperparameter search. */
  readonly winner?: Chosen | null
}

/** Throws as `chosenCheckpoint` does. */
export async function loadReturned(request: TrainRequest, ended: Ended, say: Say): Promise<Returned> {
  let isSaid = false
  const asked: RunRequest = {
    path: ended.folder,
    choice: choiceOf(request),
    network: ended.settings?.networkModule?.file,
    obstacle: request.keep === 'best' ? undefined : obstacleOf(ended),
    fetchHosts,
    warn: (message) => say({ event: 'warning', code: 'policy_choice', message }),
    progress() {
      if (!isSaid) say({ event: 'line', text: "Comparing the run's policies." })
      isSaid = true
    },
  }
  const chosen = ended.winner ?? (await chosenCheckpoint(request.keep === 'last' ? 'self' : 'best', asked))
  return { chosen, policy: await policyOfChosen(chosen, asked) }
}

/**
 * Loads the policy, leaves the run's exports in its data folder, and sends Python the event `returned`. Returns null if the policy cannot
 * be loaded or handed over. The caller of `train` then loads it itself, and gets the error there.
 */
export async function keepReturned(request: TrainRequest, ended: Ended, say: Say): Promise<Returned | null> {
  const { folder, summary, winner } = ended
  try {
    const { chosen, policy } = await loadReturned(request, ended, say)
    await keepExports(folder, choiceOf(request), winner ? policy : null)
    if (!inTypeScript()) {
      const path = await returnedExport(folder, chosen, policy, request.keep === 'last' && !winner)
      say({ event: 'returned', path, summary: summary && summaryOfPolicy(policy.facts, chosen, summary) })
    }
    return { chosen, policy }
  } catch (error) {
    if (error instanceof GrapevineError) return null
    throw error
  }
}

function choiceOf({ set }: TrainRequest): EnvironmentChoice {
  return { options: typedOptions(earlyAssignments([set])) }
}

function obstacleOf({ summary, settings }: Ended): string | undefined {
  if (settings?.evalEvery === 0) return `${flag('eval-every', 0)} turns evaluations off`
  return summary === null || summary.reason === 'stopped' ? 'training was stopped early' : undefined
}

import { isSearchFolder, manifestOf, type SavedPolicy } from '../../saved/saved-policy.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { chosenCheckpoint, policyOfChosen, type RunRequest, runPolicy } from './run-policy.ts'

/**
 * Loads the policy that a path stands for by default: the run's best policy, or the winner of a hyperparameter search. The winner comes
 * with the run's `manifest`. Throws as `runPolicy` does, and for a search also passes on the errors of playing the candidates.
 */
export async function usualPolicy(request: RunRequest): Promise<SavedPolicy & { readonly manifest?: Manifest }> {
  if (!(await isSearchFolder(request.path, request.run))) return runPolicy('best', request)
  const chosen = await chosenCheckpoint('swarm', request)
  return { ...(await policyOfChosen(chosen, request)), manifest: manifestOf(chosen.checkpoint) }
}

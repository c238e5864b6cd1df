import { isSearchFolder, type SavedPolicy } from '../../saved/saved-policy.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { type RunRequest, runPolicy, updatedRun } from './run-policy.ts'
import { choosingPlay } from './search-result.ts'
import { playSwarm, swarmPolicies } from './swarm-best.ts'

/**
 * Loads the policy that a path stands for by default: the run's best policy, or the winner of a hyperparameter search. The winner comes
 * with the run's `manifest`. Throws as `runPolicy` does, and for a search also passes on the errors of playing the candidates.
 */
export async function usualPolicy(request: RunRequest): Promise<SavedPolicy & { readonly manifest?: Manifest }> {
  const { path, run } = request
  if (!(await isSearchFolder(path, run))) return runPolicy('best', request)
  const { current } = (await updatedRun(request)).fetched
  const { fetchSwarmPolicies } = await import('./swarm-policies.ts')
  const { fetched } = await fetchSwarmPolicies(path, run, [...current.keys()])
  const kept = await swarmPolicies(request)
  return { ...(await playSwarm(kept, fetched, request, choosingPlay(kept))).policy, manifest: kept.manifest }
}

import { isSearchFolder, type SavedPolicy } from '../../saved/saved-policy.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { choosingPlay } from '../search-result.ts'
import { playSwarm, swarmPolicies } from '../swarm-best.ts'
import { type RunRequest, runPolicy, updatedRun } from './run-policy.ts'

/** The winner of a search comes with the run's `manifest`. Throws as `runPolicy` does, and in a search the errors of playing. */
export async function usualPolicy(request: RunRequest): Promise<SavedPolicy & { readonly manifest?: Manifest }> {
  const { path, run } = request
  if (!(await isSearchFolder(path, run))) return runPolicy('best', request)
  const { current } = (await updatedRun(request)).fetched
  const { fetchSwarmPolicies } = await import('../swarm-policies.ts')
  const { fetched } = await fetchSwarmPolicies(path, run, [...current.keys()])
  const kept = await swarmPolicies(request)
  return { ...(await playSwarm(kept, fetched, request, choosingPlay(kept))).policy, manifest: kept.manifest }
}

/** The policy of a path if the user names no replica: the best one, which in a hyperparameter search is the best of all candidates. */
import { createEngine } from '../../engines/create.ts'
import { registerSavedNetwork } from '../../platform/node/modules/own-network.ts'
import { isSearchFolder, type SavedPolicy } from '../../policies/files/saved-policy.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { choosingPlay } from '../search-result.ts'
import { choosingEnvironment, playSwarm, swarmPolicies } from '../swarm-best.ts'
import { type RunRequest, runPolicy, updatedRun } from './run-policy.ts'

/** The winner of a search comes with the run's `manifest`. Throws as `runPolicy` does, and in a search the errors of playing. */
export async function usualPolicy(request: RunRequest): Promise<SavedPolicy & { readonly manifest?: Manifest }> {
  const { path, run, network = null } = request
  if (!(await isSearchFolder(path, run))) return runPolicy('best', request)
  const { current } = (await updatedRun(request)).fetched
  const { fetchSwarmPolicies } = await import('../swarm-policies.ts')
  const { fetched } = await fetchSwarmPolicies(path, run, [...current.keys()])
  const kept = await swarmPolicies(request)
  const environment = await choosingEnvironment(kept.own, request)
  const engine = await createEngine(await registerSavedNetwork(kept.own.facts.network, network), { deterministic: true })
  return { ...playSwarm(kept, fetched, { environment, engine, how: choosingPlay(kept) }).policy, manifest: kept.manifest }
}

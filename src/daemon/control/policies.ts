/**
 * The daemon's side of `--of swarm`, with which `eval` and `export` compare the policies of all trusted peers. The daemon keeps its trusted
 * peers' best policies, and fetches them when the command line asks.
 */
import type { Fetched } from '../../peer/policies/kept.ts'
import { SwarmPolicies, type SwarmPoliciesOptions } from '../../peer/policies/policies.ts'
import { CONTROL_TIMEOUT_MS } from '../../platform/node/limits.ts'
import { loadRoster } from '../../store/swarm-policies.ts'
import { within } from '../../util/deadline.ts'

export interface PolicyKeeping {
  /**
   * If the download outlasts the request, `fetched` is null. The client then repeats the request with `again`, and waits for that same
   * download.
   */
  readonly command: (request: { readonly again?: unknown }) => Promise<{ readonly fetched: Fetched | null }>
  stop(): Promise<void>
}

/**
 * Starts serving this peer's best policy to trusted peers, and storing theirs. Neither happens if a custom training loop trains the run,
 * because Grapevine cannot play such a policy.
 */
export async function keepPolicies(options: Omit<SwarmPoliciesOptions, 'roster'>, name: string): Promise<PolicyKeeping> {
  const { peer, ports } = options
  if (peer.run.manifest.program) return { command: async () => ({ fetched: {} }), stop: async () => undefined }
  const policies = new SwarmPolicies({ ...options, roster: { ...(await loadRoster(ports.storage, peer.run.id)), name } })
  policies.start()
  let fetching: Promise<Fetched> | null = null
  return {
    async command({ again }) {
      if (again !== true || fetching === null) fetching = policies.fetchAll()
      let fetched: Fetched | null = null
      const done = fetching.then((all) => {
        fetched = all
      })
      await within(ports.clock, CONTROL_TIMEOUT_MS / 2, done)
      return { fetched }
    },
    stop: () => policies.stop(),
  }
}

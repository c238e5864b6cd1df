import type { Environment, VectorEnvironment } from '../contract/types.ts'
import { inlineChannels } from '../host/inline.ts'
import { type Supervision, supervisedVector } from '../host/supervisor.ts'
import { InstanceServer, type Serving } from './server.ts'

/** A vector of `count` instances from `make`, in this thread. It is for a caller that wraps the instances of `id` itself. */
export function vectorOfSingles(
  id: string,
  make: () => Environment,
  { count = 1, ...serving }: Pick<Serving, 'masked' | 'asTeam'> & { readonly count?: number },
  faults?: Supervision,
): VectorEnvironment {
  const open = () => inlineChannels(new InstanceServer(Array.from({ length: count }, make), { ...serving, remake: make }))
  return supervisedVector({ id, isIndexed: false, open }, faults)
}

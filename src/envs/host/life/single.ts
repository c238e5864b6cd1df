/** Remembers that this thread, and the threads that it starts later, work for a run with a single instance (`mayProbe` in grants.ts). */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

/** What the run states about its environment, in place of what steps would show. It is empty for a new run. */
export interface Single {
  readonly masked?: boolean | undefined
  readonly players?: 2 | undefined
}

const SHARED = 'grapevine: single instance'

/** Call this before the environment is loaded. Null stands for a run that may have several instances. */
export function declareSingle(single: Single | null): void {
  setEnvironmentData(SHARED, single ?? undefined)
}

export function declaredSingle(): Single | null {
  return (getEnvironmentData(SHARED) as Single | undefined) ?? null
}

/** Declares `single`, unless it is null, while `work` runs. */
export function asSingle<T>(single: Single | null, work: () => T): T {
  const before = declaredSingle()
  declareSingle(single ?? before)
  try {
    return work()
  } finally {
    declareSingle(before)
  }
}

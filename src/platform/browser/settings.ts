/** The settings of a peer in a browser tab: it trains on one thread, listens on no port, and starts no process. */
import { BROADCAST_PEERS } from '../../average/limits.ts'
import { copiedSettings } from '../../settings/flag-table.ts'
import type { CopiedSettings } from '../../settings/flags.ts'
import { DEFAULT_MIN_PERIOD_MS } from '../../settings/limits.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import type { Invitation } from '../../wire/invitation.ts'

/**
 * Up to BROADCAST_PEERS peers, a tab averages as often as a daemon. With more peers it averages less often, because tabs may run on phones
 * that share one wireless link.
 */
export const tabPace = { minPeriodMs: DEFAULT_MIN_PERIOD_MS, stretch: BROADCAST_PEERS }

/** The checkpoint interval in milliseconds. It is short because tabs are closed without notice more often than daemons. */
const CHECKPOINT_MS = 20_000
const MAX_MEMORY_BYTES = 1_073_741_824

export function tabSettings({ addresses, run }: Invitation): PeerSettings {
  return {
    ...(copiedSettings({}) as CopiedSettings),
    run: { join: addresses, runId: run },
    modules: [],
    environmentOptions: {},
    networkModule: null,
    program: null,
    engine: 'wasm',
    cores: 1,
    chosen: [],
    threads: 1,
    actors: 0,
    swarmKey: null,
    until: { kind: 'forever' },
    minPeriodMs: tabPace.minPeriodMs,
    maxStepsPerSecond: null,
    checkpointMs: CHECKPOINT_MS,
    initFrom: null,
    maxMemoryBytes: MAX_MEMORY_BYTES,
  }
}

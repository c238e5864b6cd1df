/** What a peer in a tab is set to: it learns on one thread, listens nowhere, and starts no program. */
import { BROADCAST_PEERS } from '../../average/limits.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import type { Invitation } from '../../wire/invitation.ts'

/** How often rounds come: as daemons have it by default, and with more than BROADCAST_PEERS more seldom, as phones share one wireless line. */
export const tabPace = { minPeriodMs: 200, stretch: BROADCAST_PEERS }

/** Tabs are closed without notice more often than daemons are. */
const CHECKPOINT_MS = 20_000
const MAX_MEMORY_BYTES = 1_073_741_824

export function tabSettings({ addresses, run }: Invitation): PeerSettings {
  return {
    run: { join: addresses, runId: run },
    continues: false,
    modules: [],
    environmentOptions: {},
    include: [],
    exclude: [],
    networkModule: null,
    program: null,
    dataDir: null,
    listen: [],
    announce: [],
    mdns: false,
    browsers: false,
    engine: 'wasm',
    deterministic: false,
    cores: 1,
    chosen: [],
    threads: 1,
    actors: 0,
    allowPython: false,
    swarmKey: null,
    allow: null,
    strictQuotas: false,
    trust: false,
    relay: false,
    upnp: false,
    nice: null,
    metrics: [],
    http: null,
    until: { kind: 'forever' },
    threshold: null,
    evalEvery: null,
    minPeriodMs: tabPace.minPeriodMs,
    maxStepsPerSecond: null,
    checkpointMs: CHECKPOINT_MS,
    initFrom: null,
    checkpointReplay: false,
    observe: false,
    maxMemoryBytes: MAX_MEMORY_BYTES,
    memoryLimitBytes: null,
    waitForPeers: 0,
  }
}

/** How a running daemon is reached and observed: its control socket and metric files. */

import { MetricFiles } from '../observe/metrics/metric-files.ts'
import { serveControl } from '../platform/node/control.ts'
import { digitsOf } from '../store/numbered-files.ts'
import { systemClock } from '../util/system-clock.ts'
import { ledgerText } from '../wire/ledger/encoding.ts'
import { agentCommands } from './control/agents.ts'
import { invitation } from './control/inviting.ts'
import { banPeer, listPeers, unbanPeer } from './control/keeping-out.ts'
import { meet } from './control/meeting.ts'
import type { PolicyKeeping } from './control/policies.ts'
import type { Dashboard } from './dashboard.ts'
import { heldPorts } from './process/free-port.ts'
import type { Running } from './running.ts'

/** The secrets that an invite token may carry. Each is null if this peer does not have it. */
interface Keys {
  readonly swarmKey: Uint8Array | null
  readonly secret: Uint8Array | null
}

/**
 * Opens the control socket and serves its commands, whose requests arrive unvalidated. `dashboard` returns null until the dashboard is
 * served.
 */
export async function openControl(running: Running, keys: Keys, policies: PolicyKeeping, dashboard: () => Dashboard | null): Promise<void> {
  const { peer, ports, keeper, settings, status, end } = running
  const control = await serveControl(running.dataDir, {
    status,
    ledger: ({ run }) => (peer.run.id.startsWith(String(run)) ? ledgerText(peer.ledger.held()) : null),
    pause: () => peer.training.pause(),
    resume: () => peer.training.resume(),
    meet: ({ address }) => meet(peer.run, ports, address),
    invite: ({ withKey }) => invitation(running, withKey === true, keys.swarmKey, keys.secret),
    peers: () => listPeers(running),
    ban: (request) => banPeer(running, request),
    unban: (request) => unbanPeer(running, request),
    // Delay the stop so that the answer is sent first. The client then waits for the folder's lock to be released.
    stop: ({ all }) => void systemClock.after(10, () => end('asked to stop', all === true)),
    checkpoint: async () => void (await keeper.checkpoint()),
    dashboard,
    policies: policies.command,
    ports: () => heldPorts(settings.listen, ports.network.addresses(), dashboard()?.url),
    ...agentCommands(settings.modules),
  })
  running.closers.push(() => control.close())
}

export function writeMetrics({ peer, ports, settings, closers, on, warn }: Running): void {
  if (settings.metrics.length === 0) return
  const files = new MetricFiles({
    kinds: settings.metrics,
    run: digitsOf(peer.run.id),
    storage: ports.storage,
    unixSeconds: () => systemClock.unixSeconds(),
    statistics: () => peer.statistics(),
    failed: (message) => warn('metrics_not_written', message),
  })
  closers.push(() => files.written())
  closers.push(on((event) => files.take(event)))
}

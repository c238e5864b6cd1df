/** How a running daemon is reached and observed: its control socket, metric files and dashboard. */

import { newToken } from '../observe/dashboard/guard.ts'
import type { Past } from '../observe/dashboard/history.ts'
import { MetricFiles } from '../observe/metrics/metric-files.ts'
import { learnerSettings } from '../peer/run/run.ts'
import { systemClock } from '../platform/node/clock.ts'
import { serveControl } from '../platform/node/control.ts'
import { agentCommands } from './control/agents.ts'
import { controlCommands, type Keys } from './control/control-commands.ts'
import { meet } from './control/meeting.ts'
import type { PolicyKeeping } from './control/policies.ts'
import { type Dashboard, openDashboard } from './dashboard.ts'
import { observedPeer } from './observed.ts'
import { heldPorts } from './process/free-port.ts'
import type { Running } from './running.ts'

/** `dashboard` returns null until the dashboard is served. */
export async function openControl(running: Running, keys: Keys, policies: PolicyKeeping, dashboard: () => Dashboard | null): Promise<void> {
  const { peer, ports, keeper, settings, status, end } = running
  const commands = controlCommands(running, keys, {
    status,
    // Delay the stop so that the answer is sent first. The client then waits for the folder's lock to be released.
    stop: (all) => void systemClock.after(10, () => end('asked to stop', all)),
    meet: (address) => meet(peer.run, ports, address),
    checkpoint: () => keeper.checkpoint(),
  })
  const control = await serveControl(running.dataDir, {
    ...commands,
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
    storage: ports.storage,
    unixSeconds: () => systemClock.unixSeconds(),
    statistics: () => peer.statistics(),
    failed: (message) => warn('metrics_not_written', message),
  })
  closers.push(() => files.written())
  closers.push(on((event) => files.take(event)))
}

/** Serves the dashboard. Returns null if the settings turn it off. */
export async function serveDashboard(running: Running, past: Past | undefined): Promise<Dashboard | null> {
  const { peer, ports, keeper, settings, status, on, end } = running
  if (settings.http === null) return null
  const { manifest, joined } = peer.run
  const observed = observedPeer(running, ports, settings, {
    ...{ status, on },
    stop: () => end('asked to stop', false),
    checkpoint: () => keeper.checkpoint(),
    learner: manifest.program ? null : learnerSettings(manifest, settings, ports.network.id, joined),
  })
  return openDashboard({ ...observed, past }, settings.http, newToken(), ports.storage, running.closers)
}

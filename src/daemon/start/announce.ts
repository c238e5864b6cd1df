/** The step of a start that makes the peer reachable for its user, and says so. */

import type { KernelBuild } from '../../engines/wasm/kernels/load.ts'
import { nativeObstacle } from '../../engines/wasm/kernels/native.ts'
import type { PeerStatus } from '../../observe/events.ts'
import type { Run } from '../../peer/run/run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { invitation } from '../control/inviting.ts'
import { type Dashboard, openDashboard } from '../dashboard.ts'
import { openControl, writeMetrics } from '../interfaces.ts'
import { kernelsInUse } from '../kernels.ts'
import type { Running } from '../running.ts'
import { tabLink } from '../tabs.ts'
import type { Saving } from './assemble.ts'
import type { Entered } from './enter.ts'
import type { Place } from './place.ts'
import type { Starting } from './starting.ts'

export interface Interfaces {
  readonly dashboard: Dashboard | null
  /** The link with which a browser joins, including a private swarm's key. Null if browsers cannot join. */
  readonly tabLink: string | null
  /** Returns the invite token, or null while the peer does not listen. */
  readonly invite: () => string | null
}

/** Opens the control socket, the metric files, the dashboard and the page for browsers. */
export async function openInterfaces(
  { record, life, signal }: Starting,
  { swarmKey, tabs }: Place,
  { secret }: Entered,
  { running, policies }: Saving,
): Promise<Interfaces> {
  const { settings, network, peer } = running
  let dashboard: Dashboard | null = null
  await openControl(running, { swarmKey, secret }, policies, () => dashboard)
  signal.throwIfAborted()
  writeMetrics(running)
  dashboard = await openDashboard(running, record.past, life)
  signal.throwIfAborted()
  tabs?.open(peer.run.id, (id) => running.bans.has(id))
  const withKey = settings.swarmKey !== null && 'hex' in settings.swarmKey
  const invite = () => (network.addresses().length === 0 ? null : invitation(running, withKey, swarmKey, secret))
  return { dashboard, tabLink: tabs && tabLink(running, swarmKey), invite }
}

/** Emits `listening`, and `joined` if the peer took another's replica. The user's training loop, if there is one, is told the same. */
export function announce(
  running: Running,
  { tabs, link, folder }: Place,
  { run, joined }: Entered,
  { dashboard, invite }: Interfaces,
): void {
  const { network, settings, emit } = running
  const addresses = network.addresses()
  const http = dashboard?.url ?? null
  // Leave a private swarm's key out of the link in the event.
  const browsers = tabs && tabLink(running, null)
  const { machine } = run.learner.describe()
  emit({
    event: 'listening',
    addresses,
    peer: network.id,
    run: run.id,
    http,
    ...(browsers && { browsers }),
    machine,
    ...kernelsOf(run, settings),
  })
  link?.say({ ready: { run: run.id, addresses, invitation: invite(), dashboard: http, dataDir: folder, joined: run.joined } })
  if (joined !== null) emit({ event: 'joined', run: run.id, from: joined.from, version: joined.version, digest: joined.digest })
}

/** The field `kernels` of the status and of `listening`. A learner that uses no kernels has none. */
export function kernelsOf({ learner }: Run, { deterministic }: PeerSettings): Pick<PeerStatus, 'kernels'> {
  const { kernels } = learner.describe()
  return kernels === undefined ? {} : { kernels: kernelsInUse(kernels as KernelBuild, nativeObstacle(), deterministic) }
}

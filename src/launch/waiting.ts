/**
 * The functions with which a launcher that does not train waits until its peers are training, or until they have ended. They reject only
 * with the reason of `signal`.
 */

import { hasRunFailed } from '../observe/whole-run.ts'
import { type HostPeer, hasEnded } from '../ports/hosts.ts'
import { listed } from '../util/listed.ts'
import { systemClock } from '../util/system-clock.ts'
import { LOGIN_PERIOD_MS } from './asking/limits.ts'
import type { RunHosts } from './asking/run-hosts.ts'
import type { HostsWatch } from './asking/watch.ts'
import type { LaunchedHost } from './launched-host.ts'
import { POLL_MS } from './limits.ts'

/**
 * The time to wait and see whether a peer whose environment has raised an exception fails permanently, in milliseconds. The peer's step
 * count cannot show that, because steps that raise are counted too.
 */
const RAISING_MS = 10_000

/** Resolves with the peers once every peer on a connected host has made a step or ended. */
export async function untilTraining(hosts: readonly LaunchedHost[], watch: HostsWatch, signal: AbortSignal): Promise<HostPeer[]> {
  const isWaiting = () =>
    peersOf(
      hosts.filter(({ isConnected }) => isConnected),
      watch,
    ).some((peer) => !hasEnded(peer) && peer.steps === 0)
  while (isWaiting()) await systemClock.sleep(POLL_MS, signal)
  const isRaising = () => peersOf(hosts, watch).some((peer) => !hasEnded(peer) && peer.exceptions.length > 0)
  for (const endMs = systemClock.now() + RAISING_MS; isRaising() && systemClock.now() < endMs;) await systemClock.sleep(POLL_MS, signal)
  return peersOf(hosts, watch)
}

/** Resolves with the peers once all have ended and their results are fetched. `run` is used to log in again if a connection was lost. */
export async function untilEnded(
  hosts: readonly LaunchedHost[],
  watch: HostsWatch,
  run: RunHosts,
  signal: AbortSignal,
): Promise<HostPeer[]> {
  while (!peersOf(hosts, watch).every(hasEnded)) {
    const lost = hosts.flatMap(({ host, isConnected }) => (isConnected ? [] : (watch.of(host) ?? []))).filter(({ isActive }) => isActive)
    await systemClock.sleep(lost.length > 0 ? LOGIN_PERIOD_MS : POLL_MS, signal)
    await run.visit(lost, async (host, link) => (host.isActive ? undefined : host.fetch(link)))
  }
  await watch.settled()
  return peersOf(hosts, watch)
}

/**
 * Waits until the launched peers have tried to dial each other. Returns a warning if some peers may be connected only through the launcher,
 * or else null.
 */
export async function apartWarning(hosts: readonly Pick<LaunchedHost, 'host' | 'introductions'>[]): Promise<string | null> {
  const met = await Promise.all(hosts.map(({ introductions }) => Promise.all(introductions)))
  const names = hosts.filter((_, i) => met[i]!.includes(false)).map(({ host }) => host.name)
  if (names.length === 0) return null
  return `The peers on ${listed(names)} could not dial another host, so without the launcher they may train alone; allow TCP between the hosts.`
}

/** The stop reason of the most successful peer, or null if the run failed. */
export function reasonOfAll(peers: readonly HostPeer[]): string | null {
  const reasons = peers.flatMap(({ state, cause }) => (state === 'stopped' ? (cause ?? '') : []))
  if (reasons.length === 0 || hasRunFailed(peers)) return null
  return (
    reasons.find((one) => /^(solved|success|plateau)/.test(one)) ??
    reasons.find((one) => one.startsWith('reached ')) ??
    'its peers have stopped'
  )
}

function peersOf(hosts: readonly LaunchedHost[], watch: HostsWatch): HostPeer[] {
  return hosts.flatMap(({ host }) => watch.of(host)?.known.peers ?? [])
}

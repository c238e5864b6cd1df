/** Fetches the newest point of a dashboard's curves from a run's hosts, without copying the hosts' whole records again. */
import type { Point } from '../../observe/dashboard/history.ts'
import { inTime } from './in-time.ts'
import { ANSWER_MS } from './limits.ts'
import type { RunHosts } from './run-hosts.ts'

export interface PeerPoint {
  readonly peer: string
  readonly point: Point
}

/**
 * Updates the state of all hosts, and returns the newest curve point of the peer `preferred`. If that peer is not running, the running peer
 * with the most steps takes its place. Returns null if no running peer has a point.
 */
export async function newestPoint(run: RunHosts, preferred: string): Promise<PeerPoint | null> {
  const found: PeerPoint[] = []
  const open = run.hosts.filter(({ known }) => !known.isFinal)
  await run.visit(open, async ({ known }, link) => {
    const running = known.peers.filter(({ state }) => state === 'running').sort((a, b) => b.steps - a.steps)
    const peer = running.find(({ id }) => id === preferred) ?? running[0]
    if (!peer?.id) return
    const point = await inTime(link.call('point', peer.folder), ANSWER_MS)
    // A long run records a point only about once a minute, so the steps and the return come from the peer's answer.
    if (point !== null) found.push({ peer: peer.id, point: { ...point, steps: peer.steps, returnMean: peer.returnMean } })
  })
  return found.find(({ peer }) => peer === preferred) ?? found.sort((a, b) => b.point.steps - a.point.steps)[0] ?? null
}

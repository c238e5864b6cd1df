/** Connects a running peer to another peer of its run. Each then also learns of the other's neighbours. */
import { requireSameRun } from '../../peer/joining/adopt.ts'
import type { PeerPorts, Run } from '../../peer/run/run.ts'
import type { PeerId } from '../../ports/network.ts'
import { withDeadline } from '../../util/deadline.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { MEET_MS } from '../limits.ts'

/**
 * Dials `address`, which is unvalidated input from the control socket. Fails with a dial error, or with `other_run` after disconnecting
 * from a peer of another run.
 */
export function meet(run: Run, ports: PeerPorts, address: unknown): Promise<{ readonly peer: PeerId }> {
  const { network, clock } = ports
  if (typeof address !== 'string') throw usageError('No address was given.')
  const late = new GrapevineError('timeout', 'network', `${address} does not answer; is that peer running, and can this machine reach it?`)
  return withDeadline(clock, MEET_MS, new AbortController().signal, late, async (inTime) => {
    const peer = await network.dial(address, inTime)
    try {
      await requireSameRun(peer, run, ports, inTime)
    } catch (error) {
      if (!(error instanceof GrapevineError && error.code === 'manifest_mismatch')) throw error
      await network.hangUp(peer)
      const message = `The peer at ${address} takes part in another run, so the two have nothing to average; to leave this run for that one, stop this peer and paste the join command that the other one printed.`
      throw new GrapevineError('other_run', 'peer', message)
    }
    return { peer }
  })
}

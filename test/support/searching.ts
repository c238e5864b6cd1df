/** A search that is not there: the creator `atlas` with two members, and `birch` with one, which the second of atlas copies at the third selection. */
import type { PeerStatus } from '../../src/observe/events.ts'
import type { Copy, SearchStatus } from '../../src/ports/search.ts'

const SPACE = {
  gamma: { low: 0.9, high: 0.9999, scale: 'horizon' },
  learningRate: { low: 1e-5, high: 1e-2, scale: 'log' },
} as const

export function copyIn({ peer, peers }: PeerStatus): Copy {
  return {
    ...{
      peer,
      member: 1,
      fromPeer: peers[0]!.id,
      fromMember: 0,
      reason: 'behind',
      steps: 3_000,
      fromSteps: 3_000,
      score: 9.5,
      fromScore: 88,
    },
    oldValues: { gamma: 0.9, learningRate: 1e-5 },
    values: { gamma: 0.9993, learningRate: 0.004 },
  }
}

/** `status`, which has another peer, after `selections` of 1,000 steps each. */
export function searching(status: PeerStatus, selections: number, otherName = 'birch'): PeerStatus & { search: SearchStatus } {
  const copy = copyIn(status)
  const copied = selections >= 3
  const member = (peer: string, number: number, gain: number, values: Copy['values']) => ({
    ...{ peer, member: number, steps: 1_000 * selections, values },
    scores: Array.from({ length: selections }, (_, i) => ({ steps: 1_000 * (i + 1), mean: gain * (i + 1), error: 1 })),
  })
  const members = [
    member(status.peer, 0, 10, { gamma: 0.99, learningRate: 0.0003 }),
    copied ? member(status.peer, 1, 30, copy.values) : member(status.peer, 1, 3, copy.oldValues),
    member(copy.fromPeer, 0, 30, { gamma: 0.9993, learningRate: 0.002 }),
  ]
  return {
    ...status,
    ...{ peerName: 'atlas', strategy: 'none', consensusDistance: null, trusts: 'invited' },
    peers: [{ ...status.peers[0]!, name: otherName, mixes: 0 }],
    search: { space: SPACE, members, copies: copied ? [copy] : [] },
  }
}

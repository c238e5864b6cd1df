/** Where updates take the time, one peer cannot use many cores, and several that average gradients or take rounds can: `start` says so. */
import type { PeerStatus } from '../observe/events.ts'
import type { MachineReason } from '../ports/machine.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { MAX_ROUND_PEERS } from '../wire/rounds/limits.ts'

/** What limits a peer whose environments need no more cores. */
const UPDATES_LIMIT: readonly MachineReason[] = ['unmeasured', 'fast_steps', 'updates']

/** Whoever gives one of these has decided how many peers run where. */
const DECIDING_FLAGS = ['hosts', 'rendezvous', 'cores', 'allow', 'deterministic']

/** Undefined where there is nothing to suggest. */
export function idleCoresText({ machine, rounds }: Pick<PeerStatus, 'machine' | 'rounds'>, settings: PeerSettings): string | undefined {
  const isDecided = 'join' in settings.run || settings.hosts !== undefined || DECIDING_FLAGS.some((flag) => settings.typed?.[flag])
  if (isDecided || rounds === undefined || machine === undefined || !UPDATES_LIMIT.includes(machine.reason)) return undefined
  const { cores, threads } = machine
  const peers = Math.min(cores, MAX_ROUND_PEERS)
  if (peers < 2 * threads) return undefined
  return `updates use ${threads} of ${cores} cores; to learn sooner with ${peers} peers here, add --hosts localhost:${peers - 1}`
}

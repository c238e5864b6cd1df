/**
 * The hint that `start` prints about idle cores. If updates take most of the time, one peer cannot use many cores, but several peers on the
 * same machine can, if they average their gradients or train in synchronous rounds.
 */
import type { PeerStatus } from '../observe/events.ts'
import type { MachineReason } from '../ports/machine.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { MAX_GROUP_PEERS } from '../wire/group/messages.ts'

/** `machine.reason` says what limits the speed of collecting steps. With these reasons, more cores for the environments would not help. */
const UPDATES_LIMIT: readonly MachineReason[] = ['unmeasured', 'fast_steps', 'updates']

/** With any of these flags, the user has already decided how many peers run where. */
const DECIDING_FLAGS = ['hosts', 'rendezvous', 'cores', 'allow', 'deterministic']

/** The hint, or undefined if there is nothing to suggest. */
export function idleCoresText({ machine, rounds }: Pick<PeerStatus, 'machine' | 'rounds'>, settings: PeerSettings): string | undefined {
  const isDecided = 'join' in settings.run || settings.hosts !== undefined || DECIDING_FLAGS.some((flag) => settings.typed?.[flag])
  if (isDecided || rounds === undefined || machine === undefined || !UPDATES_LIMIT.includes(machine.reason)) return undefined
  const { cores, threads } = machine
  const peers = Math.min(cores, MAX_GROUP_PEERS)
  if (peers < 2 * threads) return undefined
  return `updates use ${threads} of ${cores} cores; a run of many minutes may be faster with ${peers} peers here: add --hosts localhost:${peers - 1}`
}

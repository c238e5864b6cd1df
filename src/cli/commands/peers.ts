/** `grapevine peers`: lists the peers that a data folder's daemon knows, or those of a detached run, and bans or unbans them. */

import { type PeerRow, peersText } from '../../observe/terminal/peers-text.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { findDaemon } from '../../platform/node/data-folder.ts'
import { usageError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { type AddCommand, examples } from '../command.ts'

interface Flags {
  readonly dataDir?: string
  readonly json?: boolean
  readonly ban?: string
  readonly unban?: string
  readonly for?: string
  readonly why?: string
}

const UNIT_SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600, d: 86_400 }

export const addPeers: AddCommand = (program, { io }) => {
  const command = program
    .command('peers')
    .description('List the peers that a daemon knows; ban or unban one.')
    .option('--data-dir <folder>', "the peer's data folder (the default folder in use)")
    .option('--ban <peer>', 'disconnect and ban this peer: its id, or the last 6 characters or more')
    .option('--for <time>', 'with --ban: for how long, such as 30m, 1h, 7d (until --unban)')
    .option('--why <text>', 'with --ban: the reason, shown in the list of bans')
    .option('--unban <peer>', 'lift the ban on this peer')
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine peers', 'grapevine peers --ban 12D3KooW... --for 1h --why "sends noise"'))
  command.action(async (flags: Flags) => {
    checkFlags(flags)
    const seconds = flags.for === undefined ? null : readTime(flags.for)
    const isListing = flags.ban === undefined && flags.unban === undefined
    const { dataDir = null, json = false } = flags
    const folder = isListing ? await (await import('../hosts/whole-run.ts')).runFolder(dataDir, io) : await findDaemon(dataDir)
    if (isListing && (await (await import('../hosts/peers.ts')).showDetachedPeers(folder, json, io))) return
    const print = (result: object, text: string): void => io.out.write(`${json ? JSON.stringify(result) : text}\n`)
    if (flags.ban !== undefined) {
      const result = (await askDaemon(folder, 'ban', { peer: flags.ban, seconds, why: flags.why ?? 'no cause given' })) as { peer: string }
      print(result, `banned ${result.peer}${flags.for === undefined ? '' : ` for ${flags.for}`}`)
    } else if (flags.unban !== undefined) {
      const result = (await askDaemon(folder, 'unban', { peer: flags.unban })) as { peer: string }
      print(result, `${result.peer} may come in again`)
    } else {
      const peers = (await askDaemon(folder, 'peers')) as readonly PeerRow[]
      print({ peers }, peersText(peers, systemClock.unixSeconds()).join('\n'))
    }
  })
}

function checkFlags({ ban, unban, for: time, why }: Flags): void {
  if (ban !== undefined && unban !== undefined) throw usageError('--ban and --unban contradict each other; give one of them.')
  if (ban === undefined && (time !== undefined || why !== undefined)) throw usageError('--for and --why belong to --ban PEER.')
}

function readTime(text: string): number {
  const [, amount, unit] = /^(\d{1,6})([smhd])$/.exec(text) ?? []
  const seconds = Number(amount) * (UNIT_SECONDS[unit ?? ''] ?? Number.NaN)
  if (!(seconds > 0)) throw usageError(`--for must be a time such as 30m, 1h or 7d, not "${text}".`)
  return seconds
}

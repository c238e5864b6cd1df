/** `grapevine meet`: introduces a running daemon to another peer of its run. */
import { askDaemon } from '../../platform/node/control.ts'
import { findDaemon } from '../../platform/node/data-folder.ts'
import { type AddCommand, examples } from '../command.ts'

export const addMeet: AddCommand = (program, { io }) => {
  const command = program
    .command('meet')
    .description('Connect a running daemon to another peer of its run.')
    .argument('<address>', 'an address from grapevine status on the other peer')
    .option('--data-dir <folder>', "the peer's data folder (the default folder in use)")
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine meet 192.168.1.20:4001'))
  command.action(async (address: string, { dataDir, json }: { dataDir?: string; json?: boolean }) => {
    const result = (await askDaemon(await findDaemon(dataDir ?? null), 'meet', { address })) as { peer: string }
    io.out.write(json ? `${JSON.stringify(result)}\n` : `connected to peer ${result.peer}\n`)
  })
}

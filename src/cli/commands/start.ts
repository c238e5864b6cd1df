/** `grapevine start`: creates a run and trains. */
import { Option } from 'commander'
import { type AddCommand, examples } from '../command.ts'
import { addPeerOptions, peerFlags } from '../peer-options.ts'

export const addStart: AddCommand = (program, context, finish) => {
  const command = program.command('start').description('Create a run and train; other peers can join it.')
  addPeerOptions(command, true)
  command.addOption(new Option('--attached').hideHelp())
  command.addHelpText(
    'after',
    examples('grapevine start', 'grapevine start --lan --until solved', 'grapevine start --env ./my_env.py --hosts "a,b"'),
  )
  command.action(async ({ attached }: { attached?: boolean }) => {
    if (attached === true) return finish(await (await import('../attached.ts')).trainAttached(context))
    const { launch } = await import('../../session/launch.ts')
    finish(await launch('start', peerFlags(command), context))
  })
}

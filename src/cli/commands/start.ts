/** `grapevine start`: founds a run and trains. */
import { type AddCommand, examples } from '../command.ts'
import { addPeerOptions, peerFlags } from '../peer-options.ts'

export const addStart: AddCommand = (program, context, finish) => {
  const command = program.command('start').description('Create a run and train; other peers can join it.')
  addPeerOptions(command, true)
  command.addHelpText(
    'after',
    examples('grapevine start', 'grapevine start --lan --until solved', 'grapevine start --env ./my_env.py --hosts a,b'),
  )
  command.action(async () => {
    const { launch } = await import('../launch.ts')
    finish(await launch('start', peerFlags(command), context))
  })
}

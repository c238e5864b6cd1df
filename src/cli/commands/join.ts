/** `grapevine join ADDR...`: joins a run that other peers are training. */
import { availableCores } from '../../platform/node/cores.ts'
import type { PeerFlags } from '../../session/flags.ts'
import { type AddCommand, examples } from '../command.ts'
import { addPeerOptions, peerFlags } from '../peer-options.ts'

export const addJoin: AddCommand = (program, context, finish) => {
  const command = program
    .command('join')
    .description('Join a run through one of its peers, and train with them.')
    .argument('[address...]', "a peer's address, an invite token, or HOST:PORT")
  addPeerOptions(command, false)
  command.addHelpText('after', examples('grapevine join /ip4/127.0.0.1/tcp/4001/p2p/12D3KooW...', 'grapevine join 192.168.1.5:4001 --lan'))
  command.action(async () => {
    const flags = peerFlags(command)
    // The learner thread loads and benchmarks its kernels while this thread loads the daemon and connects.
    if (mayStartLearner(flags)) (await import('../../platform/node/learner/watched-thread.ts')).raiseAhead()
    const { launch } = await import('../../session/launch.ts')
    finish(await launch('join', flags, context))
  })
}

/**
 * Whether the learner thread can start before the settings are resolved. With `nice`, the process must first lower its priority, because a
 * thread inherits the priority when it starts. With `env`, the environment may be in Python; its workers are forked from a helper process,
 * which only threads started after that process can use. With `program`, the user's training loop does the learning, so there is no learner
 * thread. A settings file may set any of these.
 */
function mayStartLearner({ dryRun, config, settings: { nice, env, program } }: PeerFlags): boolean {
  return !dryRun && config === null && (nice ?? env ?? program) === undefined && availableCores() > 1
}

/** `grapevine simulate`: a whole swarm in this process, on virtual time. */
import { type Flag, LOCAL_FLAGS, RUN_FLAGS } from '../../settings/flag-table.ts'
import { type AddCommand, examples, givenFlags } from '../command.ts'
import { addHelpAll, optionOf } from '../peer-options.ts'

const { server: _, 'init-from': __, demonstrations: ___, 'usual-period': _period, ...SIMULATED_RUN_FLAGS } = RUN_FLAGS

/** The flags that `simulate` shares with `start`. */
const SHARED: Readonly<Record<string, Flag>> = {
  ...SIMULATED_RUN_FLAGS,
  seed: { ...RUN_FLAGS.seed, help: 'seed of all random draws', default: 1 },
  'share-experience': { ...RUN_FLAGS['share-experience'], help: 'auto, all, none, or a share up to 0.2' },
  set: { ...LOCAL_FLAGS.set, help: 'a hyperparameter, or minPeriodMs; repeatable' },
}

const FLAGS: readonly [string, string][] = [
  ['--nodes <n>', 'peers (8)'],
  ['--rounds <n>', 'averaging rounds (100)'],
  ['--until-return <r>', "end when the peers' mean return reaches this"],
  ['--mode <name>', 'lockstep or free (free where time matters)'],
  ['--learning <on|off>', 'off: averaging only (on)'],
  ['--init <name>', 'shared, or independent: N(0,1) each (shared)'],
  ['--dim <n>', 'with --learning off: size of a replica (1000)'],
  ['--update-time <t>', 'virtual time of one update (1ms; PPO in free mode: 2,000 steps a second)'],
  ['--loss <p>', 'probability that a message or exchange fails (0)'],
  ['--delay <rounds>', 'push-sum in lock step: delay in rounds, 2 or 1-4'],
  ['--latency <t>', 'latency between peers: 20ms, or 10ms-50ms'],
  ['--bandwidth <rate>', "bandwidth of each peer's link: 10Mbit/s"],
  ['--slow <n:k>', 'make this many peers k times slower'],
  ['--unreachable <n>', 'this many peers accept no connection, as behind NAT'],
  ['--guests <n>', 'this many peers are honest, but not trusted'],
  ['--hostile <n:kind>', 'make this many peers attack, such as 1:sign-flip'],
  ['--scenario <file>', 'YAML file of faults and their times'],
  ['--strict', 'fail if a fault is missed or an environment throws'],
  ['--report <file>', 'write an HTML report with curves'],
  ['--http <addr:port>', 'serve a live dashboard, such as 127.0.0.1:8080'],
  ['--verbose', 'with --json: also an event per averaging step'],
  ['--json', 'events as JSON lines on stdout, the summary last'],
]

/** The flags that `--help` shows. */
const COMMON = [
  '--nodes',
  '--rounds',
  '--until-return',
  '--env',
  '--algo',
  '--loss',
  '--latency',
  '--scenario',
  '--seed',
  '--json',
  '--report',
  '--help-all',
]

/** The flags that control this command's output, and are not settings of the simulation. */
const OUTPUT_FLAGS = ['json', 'verbose', 'report', 'http', 'help-all']

export const addSimulate: AddCommand = (program, { io, version }, finish) => {
  const command = program.command('simulate').description('Simulate a swarm in one process, reproducibly from a seed.')
  for (const [flags, description] of FLAGS) command.option(flags, description)
  for (const [name, row] of Object.entries(SHARED)) command.addOption(optionOf(name, row))
  addHelpAll(command, COMMON)
  command.addHelpText(
    'after',
    examples('grapevine simulate --nodes 16 --until-return 475', 'grapevine simulate --nodes 8 --latency 20ms-80ms --loss 0.1 --slow 1:10'),
  )
  command.action(async () => {
    const { simulateInForeground } = await import('../simulation/run-simulation.ts')
    const given = givenFlags(command)
    finish(
      await simulateInForeground(
        Object.fromEntries(Object.entries(given).filter(([name]) => !OUTPUT_FLAGS.includes(name))),
        {
          json: given.json === true,
          verbose: given.verbose === true,
          report: typeof given.report === 'string' ? given.report : null,
          http: typeof given.http === 'string' ? given.http : null,
        },
        { io, version },
      ),
    )
  })
}

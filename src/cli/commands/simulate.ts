/** `grapevine simulate`: a whole swarm in this process, on virtual time. */
import { Option } from 'commander'
import { type AddCommand, examples, givenFlags } from '../command.ts'
import { addHelpAll, collected } from '../peer-options.ts'

const FLAGS: readonly [string, string][] = [
  ['--nodes <n>', 'peers (8)'],
  ['--rounds <n>', 'averaging rounds (100)'],
  ['--until-return <r>', "end when the peers' mean return reaches this"],
  ['--mode <name>', 'lockstep or free (free where time matters)'],
  ['--env <id>', 'environment: see `grapevine envs`, or ./my-env.ts'],
  ['--algo <id>', 'algorithm (a2c)'],
  ['--preset <name>', 'preset of tuned hyperparameters (default)'],
  ['--set <key=value>', 'a hyperparameter, or minPeriodMs; repeatable'],
  ['--strategy <name>', 'averaging strategy, as for `start` (auto)'],
  ['--expect <peers>', 'average as a run created for this many peers'],
  ['--partner <rule>', 'partners: all, random, matching, exponential, ring, groups, graph:FILE'],
  ['--codec <name>', 'parameter encoding, as for `start` (f32)'],
  ['--period <updates>', 'updates between averaging rounds'],
  ['--robust <rule>', 'robust aggregation: clip, median, trimmed, none (clip)'],
  ['--moments <policy>', 'optimiser moments after averaging: local, averaged, reset (local)'],
  ['--outer <step>', 'step after averaging: auto, nesterov, none (auto)'],
  ['--share-experience <x>', "use other peers' experience: up to 0.2, all, none"],
  ['--search [ranges]', 'tune hyperparameters, as for `start`'],
  ['--learning <on|off>', 'off: averaging only (on)'],
  ['--init <name>', 'shared, or independent: N(0,1) each (shared)'],
  ['--dim <n>', 'with --learning off: size of a replica (1000)'],
  ['--update-time <t>', 'virtual time of one update (1ms)'],
  ['--loss <p>', 'probability that a message or exchange fails (0)'],
  ['--delay <rounds>', 'push-sum in lock step: delay in rounds, 2 or 1-4'],
  ['--latency <t>', 'latency between peers: 20ms, or 10ms-50ms'],
  ['--bandwidth <rate>', "bandwidth of each peer's link: 10Mbit/s"],
  ['--slow <n:k>', 'make this many peers k times slower'],
  ['--hostile <n:kind>', 'make this many peers attack, such as 1:sign-flip'],
  ['--scenario <file>', 'YAML file of faults and their times'],
  ['--seed <n>', 'seed of all random draws (1)'],
  ['--name <text>', 'name of the run'],
  ['--report <file>', 'write an HTML report with curves'],
  ['--http <addr:port>', 'serve a live dashboard, such as 127.0.0.1:8080'],
  ['--verbose', 'with --json: also an event per averaging step'],
  ['--json', 'events as JSON lines on stdout, the summary last'],
]

/** What `--help` shows. */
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

/** They say how this command prints and are no settings of the simulation. */
const OF_THE_LINE = ['json', 'verbose', 'report', 'http', 'help-all']

export const addSimulate: AddCommand = (program, { io, version }, finish) => {
  const command = program.command('simulate').description('Simulate a swarm in one process, reproducibly from a seed.')
  for (const [flags, description] of FLAGS) {
    const option = new Option(flags, description)
    if (option.long === '--set' || option.long === '--search') option.argParser(collected)
    command.addOption(option)
  }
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
        Object.fromEntries(Object.entries(given).filter(([name]) => !OF_THE_LINE.includes(name))),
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

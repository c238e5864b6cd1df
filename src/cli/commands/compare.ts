/** `grapevine compare`: runs or simulated swarms that differ in their settings, side by side, with a table and curves. */

import { Option } from 'commander'
import { type AddCommand, examples, givenFlags } from '../command.ts'
import { addHelpAll, collected } from '../peer-options.ts'

/** A placeholder `<a,b>` marks a flag that takes several comma-separated values. */
const FLAGS: readonly [string, string][] = [
  ['--env <id>', 'environment, as for `start`: ./my-env.ts'],
  ['--peers <a,b>', 'sizes of simulated swarms (1,2,4); 1: ordinary runs'],
  ['--hosts <list|file>', 'more machines, with their slots: a,b:4; implies --peers 1'],
  ['--requirements <file>', 'install these Python packages, and Node, on the hosts'],
  ['--env-vars <names>', "give the hosts this machine's values of these variables"],
  ['--include <path>', 'also copy this file or folder to the hosts; repeatable'],
  ['--exclude <path>', 'do not copy this file or folder; repeatable'],
  ['--accept <code>', 'train despite the refusal with this code; repeatable'],
  ['--algo <a,b>', 'algorithm, as for `start`'],
  ['--preset <a,b>', 'preset of tuned hyperparameters (default)'],
  ['--cooperation <a,b>', 'auto, or gossip: only average, never wait (auto)'],
  ['--strategy <a,b>', 'averaging strategy, as for `start` (auto)'],
  ['--partner <a,b>', 'partners: all, random, matching, ring, graph:FILE'],
  ['--share-experience <a,b>', "use other peers' experience: none, up to 0.2, all"],
  ['--codec <a,b>', 'parameter encoding, as for `start` (f32)'],
  ['--period <a,b>', 'updates between averaging rounds'],
  ['--robust <a,b>', 'robust aggregation: clip, median, trimmed, none (clip)'],
  ['--moments <a,b>', 'optimiser moments after averaging: local, averaged, reset'],
  ['--outer <a,b>', 'step after averaging: auto, rounds, nesterov, none (auto)'],
  ['--set <key=value>', 'a hyperparameter or env.OPTION of all runs; repeatable'],
  ['--vary <key=a,b>', 'the same, with several values; repeatable'],
  ['--search [ranges]', 'tune hyperparameters, as for `start`; off,on: without and with'],
  ['--seeds <n>', 'seeds per configuration (3)'],
  ['--seed <n>', 'the first seed (1)'],
  ['--until <goal>', 'steps=N per peer (100k) or total=N; solved, success=R'],
  ['--threshold <return>', 'mean return that counts as solved'],
  ['--eval-every <steps>', 'evaluation interval, in total steps of all peers'],
  ['--episodes <n>', 'episodes per evaluation (20; per ordinary run: 100)'],
  ['--deterministic', 'ordinary runs: as for `start`; swarms: evaluate greedily'],
  ['--loss <p>', 'probability that a message or exchange fails (0)'],
  ['--latency <t>', 'latency between peers: 20ms, or 10ms-50ms'],
  ['--bandwidth <rate>', "bandwidth of each peer's link: 10Mbit/s"],
  ['--slow <n:k>', 'make this many peers k times slower'],
  ['--unreachable <n>', 'this many peers accept no connection, as behind NAT'],
  ['--guests <n>', 'this many peers are honest, but not trusted'],
  ['--hostile <n:kind>', 'make this many peers attack, such as 1:sign-flip'],
  ['--scenario <file>', 'YAML file of faults and their times'],
  ['--mode <name>', 'lockstep or free (free where time matters)'],
  ['--update-time <t>', 'virtual time of one update (1ms; PPO in free mode: 2,000 steps a second)'],
  ['--results <file>', 'file that stores results for reuse (compare.jsonl)'],
  ['--csv <file>', 'write every evaluation as a table'],
  ['--svg <file>', 'draw the ranking and the learning curves'],
  ['--jobs <n>', 'parallel runs on this machine; 0: none (one per core)'],
  ['--cores <n>', 'cores of each ordinary run (1)'],
  ['--json', 'results as JSON lines on stdout'],
]

/** The flags that `--help` shows. */
const COMMON = [
  ...['--env', '--peers', '--hosts', '--algo', '--strategy', '--jobs'],
  ...['--set', '--vary', '--seeds', '--until', '--csv', '--svg', '--help-all'],
]

const REPEATABLE = ['--set', '--vary', '--search', '--hosts', '--include', '--exclude', '--accept']

export const addCompare: AddCommand = (program, context, finish) => {
  const command = program.command('compare').description('Compare settings over seeds, in real runs or simulated swarms.')
  for (const [flags, description] of FLAGS) {
    const option = new Option(flags, description)
    if (REPEATABLE.includes(option.long ?? '')) option.argParser(collected)
    command.addOption(option)
  }
  // Both hidden flags read a request from stdin: `--cell` for one run of a comparison, and `--attached` for a call of a library.
  command.addOption(new Option('--cell').hideHelp()).addOption(new Option('--attached').hideHelp())
  addHelpAll(command, COMMON)
  command.addHelpText(
    'after',
    examples(
      'grapevine compare --env ./my_env.py --algo "ppo,sac" --hosts "a:4,b:4"',
      'grapevine compare --strategy "broadcast,pairwise" --peers "1,4" --seeds 5',
    ),
  )
  command.action(async () => {
    const { cell, attached, ...given } = givenFlags(command)
    if (cell === true) finish(await (await import('../compare/job.ts')).serveJob(context))
    else if (attached === true) finish(await (await import('../compare/request.ts')).compareAttached(context))
    else finish(await (await import('../compare/run.ts')).compare(given, context.io))
  })
}

/** `grapevine compare`: swarms that differ in their settings, simulated side by side, with a table and curves. */

import { Option } from 'commander'
import { FINAL_EPISODES } from '../../sim/compare/limits.ts'
import { type AddCommand, examples, givenFlags } from '../command.ts'
import { addHelpAll, collected } from '../peer-options.ts'

/** A placeholder `<a,b>` marks a flag that takes several comma-separated values. */
const FLAGS: readonly [string, string][] = [
  ['--env <id>', 'environment, as for `start`: ./my-env.ts'],
  ['--peers <a,b>', 'numbers of peers (1,2,4)'],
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
  ['--set <key=value>', 'a hyperparameter of all runs; repeatable'],
  ['--vary <key=a,b>', 'a hyperparameter with several values; repeatable'],
  ['--search [ranges]', 'tune hyperparameters, as for `start`; off,on: without and with'],
  ['--seeds <n>', 'seeds per configuration (3)'],
  ['--seed <n>', 'the first seed (1)'],
  ['--until <goal>', 'steps=N per peer (100k) or total=N; solved, success=R'],
  ['--threshold <return>', 'mean return that counts as solved'],
  ['--eval-every <steps>', 'evaluation interval, in total steps of all peers'],
  ['--episodes <n>', 'episodes per evaluation (20)'],
  ['--deterministic', 'evaluate greedy actions instead of sampled ones'],
  ['--loss <p>', 'probability that a message or exchange fails (0)'],
  ['--latency <t>', 'latency between peers: 20ms, or 10ms-50ms'],
  ['--bandwidth <rate>', "bandwidth of each peer's link: 10Mbit/s"],
  ['--slow <n:k>', 'make this many peers k times slower'],
  ['--unreachable <n>', 'this many peers accept no connection, as behind NAT'],
  ['--guests <n>', 'this many peers are honest, but not trusted'],
  ['--hostile <n:kind>', 'make this many peers attack, such as 1:sign-flip'],
  ['--scenario <file>', 'YAML file of faults and their times'],
  ['--mode <name>', 'lockstep or free (free where time matters)'],
  ['--update-time <t>', 'virtual time of one update (1ms)'],
  ['--results <file>', 'file that stores results for reuse (compare.jsonl)'],
  ['--csv <file>', 'write every evaluation as a table'],
  ['--svg <file>', 'draw the learning curves'],
  ['--jobs <n>', 'parallel runs (one per core)'],
  ['--json', 'results as JSON lines on stdout'],
]

/** The flags that `--help` shows. */
const COMMON = [
  ...['--env', '--peers', '--algo', '--strategy', '--partner', '--share-experience'],
  ...['--set', '--vary', '--seeds', '--until', '--csv', '--svg', '--help-all'],
]

const REPEATABLE = ['--set', '--vary', '--search']

export const addCompare: AddCommand = (program, { io }, finish) => {
  const command = program.command('compare').description('Compare settings of simulated swarms in a table and curves.')
  for (const [flags, description] of FLAGS) {
    const option = new Option(flags, description)
    if (REPEATABLE.includes(option.long ?? '')) option.argParser(collected)
    command.addOption(option)
  }
  // The hidden flag `--cell` runs one simulation in this process. `compare` starts a child process with it for each run.
  command.addOption(new Option('--cell <json>').hideHelp())
  addHelpAll(command, COMMON)
  command.addHelpText(
    'after',
    examples(
      'grapevine compare --env ./my-env.ts --until steps=50k --svg curves.svg',
      'grapevine compare --strategy "broadcast,pairwise" --peers "1,4" --seeds 5',
    ),
  )
  command.action(async () => {
    const { cell, ...given } = givenFlags(command)
    if (typeof cell === 'string') {
      const { runHere } = await import('../compare/task.ts')
      io.out.write(`${JSON.stringify(await runHere(JSON.parse(cell), FINAL_EPISODES))}\n`)
      return
    }
    const { compare } = await import('../compare/run.ts')
    finish(await compare(given, { io }))
  })
}

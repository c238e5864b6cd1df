/**
 * The flags of `start` and `join`: their names and one line of help each. The schema of the settings judges their values, so that flags and file meet
 * the same rules and all faults are reported at once.
 */
import { type Command, Option } from 'commander'
import type { Fault } from '../settings/faults.ts'
import { HOSTS_GO_WITH_START } from '../settings/machines/hosts.ts'
import { readAddress } from '../util/addresses/address.ts'
import { looksLikeInvitation, withoutTokens } from '../wire/invitation.ts'
import { unknownFlag } from './unknown-flag.ts'

const NEW_RUN: readonly [string, string][] = [
  ['--env <id>', 'environment: see `grapevine envs`, or ./my-env.ts'],
  ['--algo <id>', 'algorithm (a2c; ppo where there is no preset)'],
  ['--preset <name>', 'preset of tuned hyperparameters (default)'],
  ['--seed <n>', 'seed of the weights and of the run (random)'],
  ['--strategy <name>', 'averaging: auto, broadcast, pairwise, push-sum, server, none'],
  ['--expect <peers>', 'expected number of peers; averaging is tuned for it'],
  ['--partner <rule>', 'partners: all, random, matching, exponential, ring, groups, graph:FILE'],
  ['--server <peer>', 'with --strategy server: which peer it is (this one)'],
  ['--codec <name>', 'parameter encoding: f32, f16, int8, subset:0.1 (f32)'],
  ['--period <updates>', 'updates between averaging rounds, or auto'],
  ['--moments <policy>', 'optimiser moments after averaging: local, averaged, reset (local)'],
  ['--outer <step>', 'step after averaging: auto, nesterov, none (auto)'],
  ['--robust <rule>', 'robust aggregation: clip, median, trimmed, none (clip)'],
  ['--share-experience <x>', "use other peers' experience: up to 0.2, all, auto, none"],
  ['--search [ranges]', 'tune hyperparameters: default ranges, or NAME=LOW..HIGH,...'],
  ['--init-from <file>', 'initial weights from an export or checkpoint'],
  ['--name <text>', 'name of the run'],
  ['--rendezvous <addr>', 'same command on all machines: meet at HOST:PORT, or auto'],
  ['--resume [folder|run]', 'resume the last run of a data folder, or a named run'],
]

/** Of `start` alone, also where it resumes. */
const LAUNCHING: readonly [string, string][] = [['--hosts <list|file>', 'also start peers over ssh: a,b:4,localhost:2']]

const JOINING: readonly [string, string][] = [['--env <module>', "the run's environment, if it is a custom one"]]

const LOCAL: readonly [string, string][] = [
  ['--set <key=value>', 'a hyperparameter, or env.OPTION; repeatable'],
  ['--include <path>', "also compare this file or folder with other peers'; repeatable"],
  ['--exclude <path>', 'do not compare this file or folder; repeatable'],
  ['--config <file>', 'YAML file of these settings; flags override it'],
  ['--data-dir <folder>', 'where to keep key and state (~/.grapevine/default)'],
  ['--peer-name <text>', "what trusted peers call this one (the host's name)"],
  ['--listen <addr>', 'address to listen on; repeatable (127.0.0.1:0)'],
  ['--announce <addr>', 'address to advertise instead; repeatable'],
  ['--lan', 'listen on all interfaces and find peers by mDNS'],
  ['--browsers', 'let browsers take part: prints a link to open'],
  ['--no-mdns', 'with --lan: do not look for peers'],
  ['--metrics <files>', 'write metrics/ into the data folder: tensorboard,csv'],
  ['--nice <n>', 'lower the CPU priority (niceness 0 to 19)'],
  ['--http <addr:port>', 'where the dashboard listens (127.0.0.1, a free port)'],
  ['--no-http', 'no dashboard'],
  ['--engine <name>', 'compute engine: wasm, tfjs (wasm)'],
  ['--network <module>', 'a custom tf.LayersModel: ./my-model.ts (tfjs)'],
  ['--cores <n>', 'cores for environment workers and kernels (all but one)'],
  ['--actors <n>', 'actor threads beside the learner: a number or auto (0)'],
  ['--threads <n>', 'threads for batches of 1024 or more: 1 to 16 (auto)'],
  ['--deterministic', 'make a single peer reproducible from its seed'],
  ['--allow-python', 'allow joining runs with a Python environment (gym:...)'],
  ['--swarm-key <file>', 'take part in a private swarm, with its key (keygen)'],
  ['--allow <file>', 'allow only these peers: their ids, one per line'],
  ['--relay', 'let peers behind NAT meet through this one (control only)'],
  ['--upnp', 'ask the router to open the port'],
  ['--trust', 'trust all peers, also those without the invite token'],
  ['--strict-quotas', 'apply per-address peer quotas to private addresses too'],
  ['--continue', 'resume the run in the data folder, if there is one'],
  ['--observe', 'follow the run without learning or averaging'],
  ['--checkpoint-replay', 'include the replay buffer in checkpoints'],
  ['--max-memory <size>', 'exit if this peer uses more memory: 512MiB, 2GiB'],
  ['--until <goal>', 'stop at: solved, success=R, steps=N, total=N, minutes=M'],
  ['--threshold <return>', 'mean return that counts as solved'],
  ['--eval-every <steps>', 'evaluate during training, every so many steps'],
  ['--quiet', 'print only solved, warnings and errors'],
  ['--verbose', 'log more detail (stderr)'],
  ['--json', 'events as JSON lines on stdout'],
  ['--dry-run', 'print the resolved settings and exit'],
]

/** What `--help` shows. */
const COMMON = ['--env', '--algo', '--set', '--data-dir', '--hosts', '--lan', '--until', '--json', '--dry-run', '--help-all']

/** Flags that may come more than once. */
const REPEATABLE = ['--set', '--search', '--include', '--exclude', '--hosts', '--listen', '--announce', '--until']

/** These flags say how this command prints, and are no settings of the daemon. */
const OF_THE_LINE = ['config', 'quiet', 'verbose', 'json', 'dry-run', 'help-all']

export interface PeerFlags {
  /** Arguments that are no flags: the addresses of `join`. */
  readonly words: readonly string[]
  /** Unknown flags, and words where none belong. They are reported together with the other faults. */
  readonly faults: readonly Fault[]
  readonly config: string | null
  readonly quiet: boolean
  readonly verbose: boolean
  readonly json: boolean
  readonly dryRun: boolean
  /** The settings of the daemon that were given, under the names of their flags. */
  readonly settings: Readonly<Record<string, unknown>>
}

export function addPeerOptions(command: Command, creates: boolean): void {
  for (const [flags, description] of creates ? [...NEW_RUN, ...LAUNCHING, ...LOCAL] : [...JOINING, ...LOCAL]) {
    const option = new Option(flags, description)
    if (REPEATABLE.includes(option.long ?? '')) option.argParser(collected)
    command.addOption(option)
  }
  command.addOption(new Option('--wait-for-peers <n>').hideHelp())
  command.addOption(new Option('--program <folder>').hideHelp())
  addHelpAll(command, COMMON)
  // Commander would stop at the first.
  command.allowUnknownOption().allowExcessArguments()
}

/** The values of a flag that may come more than once. `before` is true where it came without one. */
export function collected(value: string, before: readonly string[] | true | undefined): readonly string[] {
  return [...(before === true ? [] : (before ?? [])), value]
}

/** `--help` shows the `common` flags, so that it fits a small terminal; `--help-all` shows every flag. */
export function addHelpAll(command: Command, common: readonly string[]): void {
  let all = false
  command.addOption(new Option('--help-all', 'show every flag; these are the common ones'))
  command.on('option:help-all', () => {
    all = true
    command.help()
  })
  command.configureHelp({
    visibleOptions: ({ options }) => options.filter((option) => !option.hidden && (all || common.includes(option.long ?? ''))),
  })
}

export function peerFlags(command: Command): PeerFlags {
  const given: Record<string, unknown> = {}
  for (const option of command.options) {
    const name = option.attributeName()
    if (command.getOptionValueSource(name) !== 'cli') continue
    const value: unknown = command.getOptionValue(name)
    // `--http` and `--no-http` share a name; false says which was given.
    if (option.negate === (value === false)) given[option.long?.slice(2) ?? name] = option.negate ? true : value
  }
  return {
    ...readWords(command),
    config: typeof given.config === 'string' ? given.config : null,
    quiet: given.quiet === true,
    verbose: given.verbose === true,
    json: given.json === true,
    dryRun: given['dry-run'] === true,
    settings: Object.fromEntries(Object.entries(given).filter(([name]) => !OF_THE_LINE.includes(name))),
  }
}

/** Commander leaves in `args` what it does not know. The word after an unknown flag may be the flag's value and counts only where it is an address. */
function readWords(command: Command): Pick<PeerFlags, 'words' | 'faults'> {
  const takesWords = command.registeredArguments.length > 0
  const words: string[] = []
  const faults: Fault[] = []
  let afterFlag = false
  for (const word of command.args) {
    const isFlag = word.startsWith('-') && word !== '-'
    if (word === '--') continue
    if (isFlag) faults.push({ code: 'usage', message: flagFault(command, word) })
    else if (takesWords && !(afterFlag && 'fault' in readAddress(word, 'dial') && !looksLikeInvitation(word))) words.push(word)
    else if (!afterFlag)
      faults.push({
        code: 'usage',
        message: `${command.name()} takes no more arguments, so "${withoutTokens(word)}" is too many; see grapevine ${command.name()} --help.`,
      })
    afterFlag = isFlag && !word.includes('=')
  }
  if (takesWords && words.length === 0) {
    const message = `${command.name()} needs an address: paste the command that another peer printed, or write HOST:PORT.`
    faults.push({ code: 'usage', message })
  }
  return { words, faults }
}

function flagFault(command: Command, word: string): string {
  const [name = word] = word.split('=')
  const known = command.options.flatMap((option) => (option.hidden ? [] : (option.long ?? [])))
  if (known.includes(name)) {
    const isSwitch = command.options.some(({ long, required, optional }) => long === name && !required && !optional)
    if (isSwitch && name !== word) return `${name} takes no value; write ${name} alone.`
    // Everywhere else commander has taken it.
    return `${word} comes after a bare --, where nothing is a flag; leave that -- out.`
  }
  if (name === '--resume') return '--resume goes with start; grapevine start --resume finds the swarm by itself.'
  if (name === '--rendezvous') return '--rendezvous goes with start, on every machine: it decides itself who joins.'
  if (name === '--hosts') return HOSTS_GO_WITH_START
  if (NEW_RUN.some(([flags]) => flags.startsWith(`${name} `))) return `${name} is decided by the run that you join; leave it out.`
  return unknownFlag(command, name)
}

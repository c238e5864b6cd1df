/**
 * Adds the flags of the flag table to `start` and `join`. Their values are validated later, together with the settings file, so that all
 * errors are reported at once.
 */

import { type Command, Option } from 'commander'
import type { PeerFlags } from '../session/flags.ts'
import type { Fault } from '../settings/faults.ts'
import { COMMAND_FLAGS, FLAGS, type Flag, type LOCAL_FLAGS, REPEATABLE, RUN_FLAGS } from '../settings/flag-table.ts'
import { HOSTS_GO_WITH_START } from '../settings/machines/hosts.ts'
import { readAddress } from '../util/addresses/address.ts'
import { looksLikeInvitation, withoutTokens } from '../wire/invitation.ts'
import { givenFlags } from './command.ts'
import { unknownFlag } from './unknown-flag.ts'

/** The flags that `--help` shows. */
const COMMON = [
  '--env',
  '--algo',
  '--set',
  '--data-dir',
  '--hosts',
  '--detach',
  '--resume',
  '--lan',
  '--until',
  '--json',
  '--dry-run',
  '--help-all',
]

type FlagName = keyof typeof RUN_FLAGS | keyof typeof LOCAL_FLAGS | 'config' | 'detach'

/** The sections of `--help-all`. A flag that is not listed here appears under OTHER_SECTION. */
const SECTIONS: Readonly<Record<string, readonly FlagName[]>> = {
  'What is trained': [
    'env',
    'algo',
    'preset',
    'seed',
    'set',
    'config',
    'search',
    'init-from',
    'demonstrations',
    'network',
    'include',
    'exclude',
    'accept',
  ],
  'Stopping and evaluating': ['until', 'threshold', 'eval-every', 'eval-env', 'baseline'],
  'Saving and resuming': ['name', 'data-dir', 'resume', 'continue', 'checkpoint-replay'],
  'Other machines': [
    'hosts',
    'requirements',
    'env-vars',
    'detach',
    'rendezvous',
    'lan',
    'no-mdns',
    'listen',
    'announce',
    'relay',
    'upnp',
    'browsers',
    'peer-name',
    'observe',
  ],
  Access: ['swarm-key', 'allow', 'open-swarm', 'trust', 'allow-python', 'strict-quotas'],
  Averaging: [
    'cooperation',
    'strategy',
    'expect',
    'partner',
    'server',
    'codec',
    'period',
    'moments',
    'outer',
    'robust',
    'share-experience',
  ],
  'This machine': ['cores', 'actors', 'threads', 'nice', 'max-memory', 'device', 'engine', 'backend', 'deterministic'],
}
const OTHER_SECTION = 'Output'

function inSections(options: readonly Option[]): Map<string, Option[]> {
  const titleOf = ({ long }: Option): string =>
    Object.keys(SECTIONS).find((title) => SECTIONS[title]!.some((name) => long === `--${name}`)) ?? OTHER_SECTION
  return new Map(
    [...Object.keys(SECTIONS), OTHER_SECTION].map((title) => [`${title}:`, options.filter((option) => titleOf(option) === title)]),
  )
}

export function optionOf(name: string, row: Flag): Option {
  const usual = row.default ?? row.otherwise
  const option = new Option(`--${name} ${row.value ?? ''}`.trim(), usual === undefined ? row.help : `${row.help} (${usual})`)
  return (REPEATABLE.includes(row.type) ? option.argParser(collected) : option).hideHelp(row.hidden === true)
}

export function addPeerOptions(command: Command, creates: boolean): void {
  if (!creates) command.option('--env <module>', "the run's environment, if it is a custom one")
  for (const [name, row] of Object.entries(FLAGS))
    if (creates || !(name in RUN_FLAGS || row.startOnly)) command.addOption(optionOf(name, row))
  command.on('option:help-all', () => {
    const groupItems = <Item>(_: Item[], visible: Item[]) => inSections(visible as Option[]) as Map<string, Item[]>
    command.configureHelp({ ...command.configureHelp(), groupItems })
  })
  addHelpAll(command, COMMON)
  // Let unknown flags and excess arguments through for `readWords` to collect, because commander would stop at the first one.
  command.allowUnknownOption().allowExcessArguments()
}

/** Collects the values of a repeatable flag. `before` is true if the flag was previously given without a value. */
export function collected(value: string, before: readonly string[] | true | undefined): readonly string[] {
  return [...(before === true ? [] : (before ?? [])), value]
}

/** `--help` shows the `common` flags, so that it fits a small terminal; `--help-all` shows every flag. */
export function addHelpAll(command: Command, common: readonly string[]): void {
  let all = false
  command.addOption(new Option('--help-all', 'show every flag, not only the common ones'))
  command.on('option:help-all', () => {
    all = true
    command.help()
  })
  command.configureHelp({
    visibleOptions: ({ options }) => options.filter((option) => !option.hidden && (all || common.includes(option.long ?? ''))),
  })
}

export function peerFlags(command: Command): PeerFlags {
  const given = givenFlags(command)
  return {
    ...readWords(command),
    config: typeof given.config === 'string' ? given.config : null,
    quiet: given.quiet === true,
    verbose: given.verbose === true,
    json: given.json === true,
    detach: given.detach === true,
    dryRun: given['dry-run'] === true,
    settings: Object.fromEntries(Object.entries(given).filter(([name]) => !(name in COMMAND_FLAGS))),
  }
}

/**
 * Sorts the words that commander did not recognise into addresses and faults. The word after an unknown flag may be that flag's value, so
 * it is kept only if it is an address.
 */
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
    // A known flag can only end up here if it follows `--`.
    return `${word} comes after a bare --, where nothing is a flag; leave that -- out.`
  }
  if (name === '--resume') return '--resume goes with start; grapevine start --resume finds the swarm by itself.'
  if (name === '--rendezvous') return '--rendezvous goes with start, on every machine: it decides itself who joins.'
  if (name === '--hosts') return HOSTS_GO_WITH_START
  if (Object.keys(RUN_FLAGS).some((ofRun) => name === `--${ofRun}`)) return `${name} is decided by the run that you join; leave it out.`
  return unknownFlag(command, name)
}

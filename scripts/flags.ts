/**
 * `node scripts/flags.ts`: writes what is generated from the table of flags: docs/flags.md, and the types of what `createPeer`,
 * `simulate` and `train` take. It also writes the table of findings into docs/troubleshooting.md.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { knownValues } from '../src/cli/commands/completion.ts'
import { addSimulate } from '../src/cli/commands/simulate.ts'
import { addPeerOptions } from '../src/cli/peer-options.ts'
import { COMMAND_FLAGS, FLAGS, type Flag, LOCAL_FLAGS, REPEATABLE, RUN_FLAGS } from '../src/settings/flag-table.ts'
import { settingsSchema } from '../src/settings/flags.ts'
import { simulationSchema } from '../src/sim/flags.ts'
import { camelCase, NOT_IN_TRAIN } from '../src/util/advice.ts'
import { FINDINGS } from '../src/util/findings/table.ts'
import { trainHyperparameters } from './train-types.ts'

type Fields = Readonly<Record<string, { safeParse(value: unknown): { readonly success: boolean } }>>

/** Those that are neither a word, nor a number, nor a switch. */
const SHAPES: Readonly<Record<string, string>> = {
  // Nobody wants this list to change with each task.
  env: 'string',
  'eval-env': 'string',
  accept: 'string | readonly string[]',
  set: 'Readonly<Record<string, unknown>> | readonly string[]',
  search: 'boolean | string | readonly string[] | Readonly<Record<string, string | true | readonly [low: number, high: number]>>',
  // `object` keeps programs compiling whose steps have fields of the type `string`. A `Record` would hide the kinds from an editor.
  scenario: 'readonly (ScenarioFault | object)[]',
  http: 'string | number | false',
  delay: 'string | number',
}
/** Where the library differs from the command line, or where a line of `--help` is too short to be read alone. */
const HELP: Readonly<Record<string, string>> = {
  env: 'environment: one of `listEnvironments()`, or what `registerEnv` registered',
  search: 'tune hyperparameters in place of averaging: true, or ranges such as { learningRate: [1e-5, 1e-2] }',
  cooperation: "with 'gossip', every peer trains on its own and averages parameters, and none waits for another (auto)",
  partner: "partners: all, random, matching, exponential, ring, groups, or along a graph: 'graph:0-1 1-2'",
  preset: "'default' takes the environment's tuned hyperparameters if it has any; 'classic' takes plain ones, which do not adapt",
  server: "with `strategy: 'server'`, the peer that acts as parameter server (this peer)",
  outer: 'the outer optimiser, which turns the averaged change into a step; `rounds` makes it synchronous (auto)',
  'share-experience': "which experience peers send to each other: 'auto', 'adaptive', 'all', 'none', or a fraction of it up to 0.2",
  backend: 'the backend of the tfjs engine; `tensorflow` is the native one (auto)',
  relay: 'let peers behind NAT meet through this one, which relays control messages but no parameters',
  'strict-quotas': 'limit the peers from one IP address on private networks too, as is done for public addresses',
  'eval-every': "environment steps between evaluations, or 0 for none (as often as 5 % of the run's time allows)",
  'eval-env': "the id or file of the environment in which policies are evaluated; its options are `set: { 'evalEnv.NAME': ... }`",
  mode: "'lockstep' runs all peers round by round; in 'free' each runs at its own pace (free if a setting involves time)",
  init: 'the initial parameters: shared by all peers, or independent draws from N(0, 1) (shared)',
  delay: 'with push-sum averaging in lock step, the rounds that a message is delayed: 2, or a range such as 1-4',
  slow: "slow peers as COUNT:FACTOR; '2:4' makes two peers four times slower",
  strict: 'reject if a fault of the scenario never began or never ended, or if an environment throws',
  scenario: 'the faults to inject, each with its time, like the entries of a scenario file (docs/simulator.md)',
}

/** Others may be registered, or follow a pattern. */
const OPEN = ['algo', 'strategy', 'partner', 'codec', 'until', 'metrics', 'share-experience']

/** One of them suits every flag that takes a number. */
const NUMBERS = [1, 0.1, 100]

async function choices(): Promise<string> {
  const program = new Command()
  const peer = program.command('start')
  addPeerOptions(peer, true)
  addSimulate(program, { io: { out: process.stdout, err: process.stderr } as never, version: '' }, () => undefined)
  const simulation = program.commands.find((command) => command.name() === 'simulate')!
  const words = await knownValues(program)
  const shared = simulation.options.filter(({ long }) => long !== '--http' && long!.slice(2) in settingsSchema.shape)
  const names = shared.map((option) => `'${option.attributeName()}'`)
  return [
    '/**',
    ' * What `createPeer` and `simulate` take, under the names of the flags in camel case. Defaults are in brackets.',
    ' * Made by `node scripts/flags.ts` from the flags and their schema; a test compares.',
    ' */',
    "import type { ScenarioFault } from '../sim/scenario-types.ts'",
    '',
    '/** The flags of `grapevine start` and `join`. */',
    ...declared('PeerFlags', peer, settingsSchema.shape, words),
    '',
    '// biome-ignore format: generated',
    `type SharedFlag = ${names.join(' | ')}`,
    '',
    '/** The flags of `grapevine simulate`. */',
    // The seed is declared again for its different default.
    ...declared(
      'SimulationFlags extends Pick<PeerFlags, SharedFlag>',
      simulation,
      { ...simulationSchema.shape, seed: settingsSchema.shape.seed! },
      words,
    ),
    '',
  ].join('\n')
}

function declared(name: string, command: Command, fields: Fields, words: Readonly<Record<string, readonly string[]>>): readonly string[] {
  const flags = command.options.flatMap(({ long, description, hidden }) => {
    const flag = long?.slice(2) ?? ''
    const field = fields[flag]
    if (hidden || field === undefined) return []
    const key = camelCase(flag)
    const help = HELP[flag] ?? description
    return [`  /** ${help[0]!.toUpperCase()}${help.slice(1)}. */`, `  readonly ${key}?: ${typeOf(flag, field, words[`--${flag}`] ?? [])}`]
  })
  return [`export interface ${name} {`, ...flags, '}']
}

function typeOf(flag: string, field: Fields[string], words: readonly string[]): string {
  const shape = SHAPES[flag]
  if (shape !== undefined) return shape
  const type = FLAGS[flag]?.type ?? ''
  if (typeof type === 'object' && 'min' in type) return type.or ? `number | '${type.or}'` : 'number'
  if (REPEATABLE.includes(type) && words.length === 0) return 'string | readonly string[]'
  const takes = (value: unknown) => field.safeParse(value).success
  const literals = words.filter((word) => takes(word)).map((word) => `'${word}'`)
  const isText = literals.length === 0 && !takes(true) && !NUMBERS.some(takes)
  const kinds = [
    ...literals,
    ...(OPEN.includes(flag) ? [literals.length === 0 ? 'string' : '(string & {})'] : isText || takes('./file') ? ['string'] : []),
    ...(NUMBERS.some(takes) ? ['number'] : []),
    ...(literals.length === 0 && NUMBERS.some(takes) && takes('auto') ? ["'auto'"] : []),
    ...(takes(true) ? ['boolean'] : []),
  ]
  return [...new Set(kinds)].join(' | ')
}

function table(flags: Readonly<Record<string, Flag>>, columns: number): string {
  const rows = Object.entries(flags)
    .filter(([, { hidden }]) => !hidden)
    .map(([name, row]) => [
      `\`${`--${name} ${row.value ?? ''}`.trim()}\``,
      row.startOnly ? `${row.help} (\`start\` only)` : row.help,
      row.default === undefined ? (row.otherwise ?? '') : `\`${row.default}\``,
      row.inherited === true ? 'yes' : (row.inherited ?? 'no'),
    ])
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [['flag', 'meaning', 'default', 'hosts'], Array(columns).fill('---'), ...rows]
    .map((cells) => line(cells.slice(0, columns)))
    .join('\n')
}

function reference(): string {
  const notInTrain = NOT_IN_TRAIN.filter((name) => !FLAGS[name]?.hidden).map((name) => `\`--${name}\``)
  return `# Flags of start and join

Made by \`node scripts/flags.ts\` from \`src/settings/flag-table.ts\`; a test compares.

\`--eval-every\` is \`eval-every\` in a settings file, \`evalEvery\` in [the library](library.md) and \`eval_every\` in [\`grapevine.train\`](python.md), which has no keywords for ${notInTrain.join(', ')}.

## Flags of the run

The run's creator decides these, and the [hyperparameters](hyperparameters.md) of \`--set\`. With \`join\` and \`--resume\`, only \`--env\` is accepted, to name a custom environment. [Snapshots](snapshots.md) explains the flags for averaging.

${table(RUN_FLAGS, 3)}

## Local flags

Each peer has its own. The last column says whether the peers of [\`--hosts\`](machines.md) inherit the flag; "adapted" means that paths, addresses and automatic counts are worked out for each host.

${table(LOCAL_FLAGS, 4)}

## Command line only

${table(COMMAND_FLAGS, 2)}
`
}

function withFindings(page: string): string {
  const rows = Object.entries(FINDINGS).flatMap(([consequence, own]) =>
    own.map(([codes, subject]) => `| \`${codes.join('`, `')}\` | ${consequence} | ${subject} |\n`),
  )
  return page.replace(/^\| codes \|.*\n(\|.*\n)*/m, () => `| codes | consequence | subject |\n|---|---|---|\n${rows.join('')}`)
}

/** The text of each file, by its path. */
export async function generatedFiles(): Promise<ReadonlyMap<string, string>> {
  const at = (path: string) => join(import.meta.dirname, '..', path)
  return new Map([
    [at('src/library/choices.ts'), await choices()],
    [at('src/library/train/hyperparameters.ts'), trainHyperparameters()],
    [at('docs/flags.md'), reference()],
    [at('docs/troubleshooting.md'), withFindings(readFileSync(at('docs/troubleshooting.md'), 'utf8'))],
  ])
}

if (import.meta.main) for (const [path, text] of await generatedFiles()) writeFileSync(path, text)

/**
 * `node scripts/choices.ts`: prints src/library/choices.ts, the types of what `createPeer` and `simulate` take: the flags of the command line with
 * their help, and of each the kinds of values that its schema accepts.
 */
import { Command } from 'commander'
import { knownValues } from '../src/cli/commands/completion.ts'
import { addSimulate } from '../src/cli/commands/simulate.ts'
import { addPeerOptions } from '../src/cli/peer-options.ts'
import { settingsSchema } from '../src/settings/flags.ts'
import { simulationSchema } from '../src/sim/options.ts'

type Fields = Readonly<Record<string, { safeParse(value: unknown): { readonly success: boolean } }>>

/** Those that are neither a word, nor a number, nor a switch. */
const SHAPES: Readonly<Record<string, string>> = {
  // Nobody wants this list to change with each task.
  env: 'string',
  set: 'Readonly<Record<string, unknown>> | readonly string[]',
  search: 'boolean | string | readonly string[] | Readonly<Record<string, string | true | readonly [low: number, high: number]>>',
  scenario: 'readonly Readonly<Record<string, unknown>>[]',
  include: 'string | readonly string[]',
  exclude: 'string | readonly string[]',
  hosts: 'string | readonly string[]',
  listen: 'string | readonly string[]',
  announce: 'string | readonly string[]',
  http: 'string | number | false',
  delay: 'string | number',
}
/** Where a program does otherwise than a person. */
const HELP: Readonly<Record<string, string>> = {
  env: 'environment: one of `listEnvironments()`, or what `registerEnv` registered',
  search: 'tune hyperparameters in place of averaging: true, or ranges such as { learningRate: [1e-5, 1e-2] }',
  partner: "partners: all, random, matching, exponential, ring, groups, or along a graph: 'graph:0-1 1-2'",
}

/** Others may be registered, or follow a pattern. */
const OPEN = ['algo', 'strategy', 'partner', 'codec', 'until', 'metrics', 'share-experience']

/** One of them suits every flag that takes a number. */
const NUMBERS = [1, 0.1, 100]

export async function choices(): Promise<string> {
  const program = new Command()
  const peer = program.command('start')
  addPeerOptions(peer, true)
  addSimulate(program, { io: { out: process.stdout, err: process.stderr } as never, version: '' }, () => undefined)
  const simulation = program.commands.find((command) => command.name() === 'simulate')!
  const words = await knownValues(program)
  const fields: Fields = settingsSchema.shape
  const { http: _, ...ofSimulation }: Fields = { ...fields, ...simulationSchema.shape }
  return [
    '/**',
    ' * What `createPeer` and `simulate` take, under the names of the flags in camel case.',
    ' * Made by `node scripts/choices.ts > src/library/choices.ts` from the flags and their schema; a test compares.',
    ' */',
    '',
    '/** The flags of `grapevine start` and `join`. */',
    ...declared('PeerFlags', peer, fields, words),
    '',
    '/** The flags of `grapevine simulate`. */',
    ...declared('SimulationFlags', simulation, ofSimulation, words),
    '',
  ].join('\n')
}

function declared(name: string, command: Command, fields: Fields, words: Readonly<Record<string, readonly string[]>>): readonly string[] {
  const flags = command.options.flatMap(({ long, description, hidden }) => {
    const flag = long?.slice(2) ?? ''
    const field = fields[flag]
    if (hidden || field === undefined) return []
    const key = flag.replace(/-./g, (letters) => letters[1]!.toUpperCase())
    const help = HELP[flag] ?? description
    return [`  /** ${help[0]!.toUpperCase()}${help.slice(1)}. */`, `  readonly ${key}?: ${typeOf(flag, field, words[`--${flag}`] ?? [])}`]
  })
  return [`export interface ${name} {`, ...flags, '}']
}

function typeOf(flag: string, field: Fields[string], words: readonly string[]): string {
  const shape = SHAPES[flag]
  if (shape !== undefined) return shape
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

if (import.meta.main) process.stdout.write(await choices())

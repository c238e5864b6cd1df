/** `node scripts/hyperparameters.ts`: prints docs/hyperparameters.md, the reference of all algorithms, from their definitions. */

import type { Conversions } from '../src/learn/algorithms/conversions.ts'
import type { AlgorithmDefinition } from '../src/learn/algorithms/definition.ts'
import { ALGORITHMS, algorithmNamed } from '../src/learn/algorithms/registry.ts'
import { rangeOf } from '../src/learn/hyperparameters.ts'
import { COMMON_CONVERSIONS } from '../src/settings/sb3/conversions.ts'

const code = (text: unknown) => (text === undefined ? '-' : `\`${text}\``)
const row = (...cells: readonly string[]) => `| ${cells.join(' | ')} |`
const table = (header: readonly string[], rows: readonly string[]) => [row(...header), `|${'---|'.repeat(header.length)}`, ...rows, '']
const yes = (ability: unknown) => (ability === undefined ? 'no' : 'yes')

const HEADER = ["name, and Stable-Baselines3's or CleanRL's", 'base', 'values', 'meaning']
const ACTIONS = { any: 'any', discrete: 'discrete', bounded: 'continuous, with finite bounds' }
const NORMALISED = {
  running: 'observations and rewards',
  deferred: 'observations and, except with `--preset classic`, rewards',
  optional: 'observations and rewards, except with `--preset classic`',
  none: 'nothing',
}

const SB3 = `## Settings of Stable-Baselines3 and rl-zoo3

\`grapevine start --config ppo.yml --env CartPole-v1\` and \`grapevine.train("CartPole-v1", config="ppo.yml")\` read a file of rl-zoo3, or one entry of it. The algorithm is \`--algo\`, else the one in the file's name, else PPO. Each setting also works alone, with \`--set\` or as a keyword. Those without an equivalent are refused together in one message, with the lines to delete.

The entry that is taken is printed: that of the environment's id, else that of the nearest other version (\`HalfCheetah-v4\` for \`HalfCheetah-v5\`), else \`atari\` for an Atari game, else \`default\`. An environment in a file goes by the file's name.

Settings with both \`policy\` and \`n_timesteps\` count as an entry: what they leave out is as in Stable-Baselines3, including the network (NatureCNN for images of at least 36 x 36), the initial weights, and DQN's single environment, exploration schedule and uniform replay. No preset applies unless \`--preset\` names one, actions are not rescaled, and a plain \`learning_rate\` or \`clip_range\` is constant.

- \`n_timesteps\` is \`--until steps=N\`, and the schedules end there.
- \`lin_0.001\` for \`learning_rate\` or \`clip_range\` falls to the smallest valid value at the end of the run.
- \`normalize\` takes True, False, or a dictionary of \`norm_obs\`, \`norm_reward\`, \`clip_obs\`, \`clip_reward\` and \`epsilon\`. It is for PPO, A2C and SAC.
- \`policy_kwargs\` is a dictionary or its Python text, which is parsed and never evaluated. \`net_arch\` sets \`layers\` and \`criticLayers\`, so actor and critic share no dense layer.
- \`env_wrapper\` takes the classes in the table below, and imports none. For another wrapper, such as MiniGrid's \`FlatObsWrapper\`, delete the line and wrap the environment in the function that creates it.
- \`env_kwargs\` sets the environment's options. \`grapevine.train\` takes them only as its own keyword.
`

const DIFFERENCES = `### Where the meaning differs

| setting | difference |
|---|---|
| \`learning_rate\`, \`clip_range\` | outside an entry, a number starts the preset's schedule |
| \`clip_range_vf\` | the loss is the larger of the clipped and the unclipped one, as in CleanRL; Stable-Baselines3 takes the clipped one |
| \`net_arch\` | outside an entry, the preset's layer normalisation and activation stay. \`layers\` alone may be shared by actor and critic |
| \`CnnPolicy\` | outside an entry, the convolutions are smaller than NatureCNN, which is \`convolutions=32x8/4,64x4/2,64x3/1,512\` |
| \`frame_stack\` | an episode begins with its first observation repeated, not with zeros |
| \`train_freq\`, \`gradient_steps\` | without \`n_envs\`, the ratio is that of one environment, however many run |
| \`n_steps\` without \`--algo\` | it goes to the algorithm that is chosen for the environment, which is printed |
| continuous actions | outside an entry and without a preset, bounded actions are rescaled to -1..1, and \`log_std_init\` is in those units |
| \`AtariWrapper\` | a step is four frames in all, also in \`ALE/Pong-v5\`, where Stable-Baselines3 would add its four to the game's own |
| A2C | RMSprop has the form of \`RMSpropTFLike\` |
| DQN | it is double and dueling, and epsilon changes between rollouts. Outside an entry, each environment has a fixed epsilon unless an \`exploration_*\` setting is given |
`

export function hyperparameterReference(): string {
  const definitions = ALGORITHMS.map(algorithmNamed)
  const all = entriesOf(definitions)
  return [
    '# Hyperparameters',
    '',
    'Made by `node scripts/hyperparameters.ts > docs/hyperparameters.md` from the definitions of the algorithms; a test compares.',
    '',
    "Set a hyperparameter with `--set NAME=VALUE`, under `set` in a settings file or `createPeer`, or as an option of `train`. Stable-Baselines3's and CleanRL's names, and ours in snake_case, are accepted wherever ours are, so `--set learning_rate=3e-4` is `--set learningRate=3e-4`.",
    '',
    '- The base values below apply where nothing else sets one. A preset overrides them, and so do the general defaults of [PPO](algorithms.md#ppo-without-a-preset), [SAC](algorithms.md#sac) and [Ape-X](algorithms.md#ape-x). `grapevine start --env ID --algo NAME --dry-run` prints the values that a run would use.',
    '- `learningRate` and `clipRange` move linearly to their final values over `horizonSteps` steps ([whose steps count](algorithms.md#schedules-and-the-end-of-a-run)). If you set only the first value, the final one keeps its ratio to it. For a constant learning rate, set both.',
    "- Where the two libraries use one name differently, Stable-Baselines3's meaning holds. In CleanRL's PPO, `batch_size` is the whole rollout, `vf_coef` weighs half the squared error, and `target_kl` has no factor of 1.5.",
    '- [`--search`](algorithms.md#search-for-hyperparameters) can vary those that are marked "searched", except with A3C and IMPALA. The range is its default one, widened to hold the given value.',
    '',
    ...table(
      ['`--algo`', 'actions', 'recurrent layer (GRU)', '[actor threads](cores.md)', '`--share-experience`', 'normalised without a preset'],
      definitions.map(({ id, aliases = [], actions, recurrent, loadActor, sharing, normalisation, normalisesWith }) =>
        row(
          [`[${code(id)}](#${id})`, ...aliases.map(code)].join(', '),
          ACTIONS[actions],
          yes(recurrent),
          yes(loadActor),
          [...(sharing?.sampled ? ['a share'] : []), ...(sharing?.pooled && sharing.sampled === 'replay' ? ['`all`'] : [])].join(', ') ||
            'no',
          normalisesWith === undefined ? NORMALISED[normalisation ?? 'none'] : NORMALISED.optional,
        ),
      ),
    ),
    '## Shared hyperparameters',
    '',
    'The base value names the algorithms that have the hyperparameter, unless all have it.',
    '',
    ...table(
      HEADER,
      all.filter(({ having }) => having.length > 1).map((entry) => sharedRow(entry, definitions)),
    ),
    ...definitions.flatMap((definition) => section(definition, all)),
    SB3,
    ...conversionTable(definitions),
    DIFFERENCES,
  ].join('\n')
}

type Rule = AlgorithmDefinition['hyperparameters'][string]

/** What a rule says apart from its base value: other libraries' names, the valid values and the meaning. */
function described(name: string, rule: Rule): readonly [names: string, values: string, about: string] {
  const theirs = [...new Set([rule.sb3, rule.cleanRl])].filter((other) => other !== undefined && other !== name)
  const values = Object.entries(rule.theirValues ?? {}).map(([their, ours]) => `their ${code(their)} is ${code(ours)}`)
  const range = rangeOf(rule).replace('a whole number from', 'integer,').replace('a number from ', '')
  return [[name, ...theirs].map(code).join(', '), [range, ...values].join('; '), rule.about]
}

/** A hyperparameter, with the algorithms that describe it alike. */
interface Entry {
  readonly name: string
  readonly having: readonly AlgorithmDefinition[]
}

function entriesOf(definitions: readonly AlgorithmDefinition[]): readonly Entry[] {
  const names = new Set(definitions.flatMap(({ hyperparameters }) => Object.keys(hyperparameters)))
  return [...names].flatMap((name) => {
    const having = definitions.filter(({ hyperparameters }) => name in hyperparameters)
    const alike = Map.groupBy(having, ({ hyperparameters }) => described(name, hyperparameters[name]!).join())
    return [...alike.values()].map((some) => ({ name, having: some }))
  })
}

const idsOf = (definitions: readonly AlgorithmDefinition[]) => definitions.map(({ id }) => id).join(', ')

function sharedRow({ name, having }: Entry, definitions: readonly AlgorithmDefinition[]): string {
  const perAlgorithm = (textOf: (definition: AlgorithmDefinition) => string, implied: number) => {
    const groups = [...Map.groupBy(having, textOf)].filter(([text]) => text !== '')
    return groups.map(([text, some]) => (some.length === implied ? text : `${text} (${idsOf(some)})`))
  }
  const [names, values, about] = described(name, having[0]!.hyperparameters[name]!)
  const bases = perAlgorithm(({ hyperparameters }) => code(hyperparameters[name]!.initial), definitions.length)
  const searching = having.filter(({ search }) => search !== undefined)
  return row(
    names,
    bases.join(', '),
    values,
    [about, ...perAlgorithm((definition) => searched(definition, name), searching.length)].join('; '),
  )
}

function section(definition: AlgorithmDefinition, all: readonly Entry[]): readonly string[] {
  const rows = all
    .filter(({ having }) => having.length === 1 && having[0] === definition)
    .map(({ name }) => {
      const rule = definition.hyperparameters[name]!
      const [names, values, meaning] = described(name, rule)
      return row(names, code(rule.initial), values, [meaning, searched(definition, name)].filter(Boolean).join('; '))
    })
  return [
    `## ${definition.id}`,
    '',
    definition.about,
    '',
    ...(rows.length === 0 ? ['It has only shared hyperparameters.', ''] : table(HEADER, rows)),
  ]
}

/**
 * One row for each conversion, however many algorithms have it. A common one is left out where algorithms have their own. Settings that are
 * always refused are only named, because the refusal says what to set instead.
 */
function conversionTable(definitions: readonly AlgorithmDefinition[]): readonly string[] {
  const namesOf = ({ names }: Conversions[number]) => names.map(code).join(', ')
  const own = definitions.flatMap((definition) => (definition.conversions ?? []).map((conversion) => ({ definition, conversion })))
  const ownNames = own.flatMap(({ conversion }) => conversion.names)
  const common = COMMON_CONVERSIONS.filter(({ names }) => !names.every((name) => ownNames.includes(name)))
  const alike = Map.groupBy(own, ({ conversion }) => namesOf(conversion) + conversion.about)
  const entries = [
    ...common.map((conversion) => ({ ...conversion, label: namesOf(conversion) })),
    ...[...alike.values()].map((some) => {
      const { conversion } = some[0]!
      return { ...conversion, label: `${namesOf(conversion)} (${idsOf(some.map(({ definition }) => definition))})` }
    }),
  ]
  const rows = entries.filter(({ convert }) => convert).map(({ label, about }) => row(label, about.replaceAll('*', '×')))
  const refused = entries.filter(({ convert }) => !convert).map(({ label }) => label)
  return [
    ...table(['their setting (for these algorithms)', 'here'], rows),
    `These are refused, with a message that says what to use instead: ${refused.join('; ')}.`,
    '',
  ]
}

/** Empty if `--search` cannot vary the hyperparameter. */
function searched({ hyperparameters, search }: AlgorithmDefinition, name: string): string {
  if (search === undefined || !hyperparameters[name]!.mutable) return ''
  const range = search[name]
  if (range === undefined) return 'searched if named'
  return `searched over ${'ends' in range ? range.ends.join('..') : `a factor of ${range.factor}`}`
}

if (import.meta.main) process.stdout.write(hyperparameterReference())

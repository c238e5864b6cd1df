/** `node scripts/hyperparameters.ts`: prints docs/hyperparameters.md, the reference of all algorithms, from their definitions. */
import type { AlgorithmDefinition } from '../src/learn/algorithms/definition.ts'
import { ALGORITHMS, algorithmNamed } from '../src/learn/algorithms/registry.ts'
import type { DefaultRange } from '../src/learn/algorithms/rules.ts'
import { rangeOf } from '../src/learn/hyperparameters.ts'

const code = (text: unknown) => (text === undefined ? '-' : `\`${text}\``)
const row = (...cells: readonly string[]) => `| ${cells.join(' | ')} |`
const table = (header: readonly string[], rows: readonly string[]) => [row(...header), `|${'---|'.repeat(header.length)}`, ...rows, '']
const yes = (ability: unknown) => (ability === undefined ? 'no' : 'yes')

const ACTIONS = { any: 'any', discrete: 'discrete', bounded: 'continuous, with finite bounds' }
const NORMALISED = {
  running: 'observations and rewards',
  deferred: 'observations and, except with `--preset classic`, rewards',
  none: 'nothing',
}

export function hyperparameterReference(): string {
  const definitions = ALGORITHMS.map(algorithmNamed)
  return [
    '# Hyperparameters',
    '',
    'Made by `node scripts/hyperparameters.ts > docs/hyperparameters.md` from the definitions of the algorithms; a test compares.',
    '',
    "Set a hyperparameter with `--set NAME=VALUE`, or under `set` in a settings file or in the library. Stable-Baselines3's and CleanRL's names, and ours in snake_case, are accepted wherever ours are, so `--set learning_rate=3e-4` is `--set learningRate=3e-4`. The manifest and `--dry-run` show our names.",
    '',
    '- A preset overrides the defaults below. `grapevine start --env ID --algo NAME --dry-run` prints the values that a run would use.',
    '- `learningRate` and `clipRange` move linearly to their final values over `horizonSteps` steps ([whose steps count](algorithms.md#schedules-and-the-end-of-a-run)). If you set only the first value, the final one keeps its ratio to it. For a constant learning rate, set both.',
    '- Two names of one hyperparameter with different values are an error. A flag overrides a settings file under any name.',
    "- Where the two libraries use one name differently, Stable-Baselines3's meaning holds. In CleanRL's PPO, `batch_size` is the whole rollout, `vf_coef` weighs half the squared error, and `target_kl` has no factor of 1.5.",
    '- Hyperparameters belong to the run: `join` and `--resume` cannot change them.',
    '- [`--search`](search.md) can vary those with an entry in its column. A range there is its default one, widened to hold the given value.',
    '',
    ...table(
      [
        '`--algo`',
        'actions',
        'recurrent layer (GRU)',
        '[actor threads](engine.md#more-cores)',
        '`--share-experience`',
        'normalised without a preset',
      ],
      definitions.map(({ id, aliases = [], actions, recurrent, loadActor, sharing, normalisation }) =>
        row(
          [`[${code(id)}](#${id})`, ...aliases.map(code)].join(', '),
          ACTIONS[actions],
          yes(recurrent),
          yes(loadActor),
          [...(sharing?.sampled ? ['a share'] : []), ...(sharing?.pooled ? ['`all`'] : [])].join(', ') || 'no',
          NORMALISED[normalisation ?? 'none'],
        ),
      ),
    ),
    ...definitions.flatMap(section),
  ].join('\n')
}

function section({ id, about, hyperparameters, unmatched = [], search }: AlgorithmDefinition): readonly string[] {
  return [
    `## ${id}`,
    '',
    about,
    '',
    ...table(
      ['name', 'Stable-Baselines3', 'CleanRL', 'default', 'values', 'meaning', ...(search === undefined ? [] : ['`--search`'])],
      Object.entries(hyperparameters).map(([name, rule]) => {
        const values = Object.entries(rule.theirValues ?? {}).map(([theirs, ours]) => `their ${code(theirs)} is ${code(ours)}`)
        const searched = search === undefined ? [] : [rule.mutable ? searchedBy(search[name]) : '-']
        return row(
          code(name),
          code(rule.sb3),
          code(rule.cleanRl),
          code(rule.initial),
          [rangeOf(rule), ...values].join('; '),
          rule.about,
          ...searched,
        )
      }),
    ),
    ...table(
      ['refused, since its meaning differs', 'instead'],
      unmatched.map(({ names, about: instead }) => row(names.map(code).join(', '), instead.replaceAll('*', '×'))),
    ),
  ]
}

function searchedBy(range: DefaultRange | undefined): string {
  if (range === undefined) return 'if named'
  return 'ends' in range ? range.ends.join('..') : `a factor of ${range.factor} around it`
}

if (import.meta.main) process.stdout.write(hyperparameterReference())

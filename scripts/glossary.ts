/** `node scripts/glossary.ts`: prints docs/metrics.md, the glossary of everything that is measured, from the tables that the code uses. */
import { algorithmsWith } from '../src/learn/algorithms/registry.ts'
import { STATISTICS } from '../src/learn/statistics.ts'
import { COLUMNS } from '../src/observe/metrics/metric-files.ts'
import { METRICS, type MetricSpec } from '../src/observe/metrics/metric-specs.ts'

const cell = (text: string) => text.replaceAll('|', '\\|')
const row = (...cells: readonly string[]) => `| ${cells.map(cell).join(' | ')} |`

export function glossary(): string {
  const metrics = Object.entries(METRICS as Readonly<Record<string, MetricSpec>>)
  return [
    '# What is measured',
    '',
    'Made by `node scripts/glossary.ts > docs/metrics.md` from the tables that the code uses; a test compares.',
    '',
    '## `--metrics tensorboard,csv`',
    '',
    "With this flag, a peer writes a row every two seconds into `metrics/RUN` of its data folder, where `RUN` begins the run's id. Read the event files with `tensorboard --logdir FOLDER`, or bring them into Weights & Biases with `wandb sync FOLDER`. The CSV file also has `unix_seconds`. Each start begins new files.",
    '',
    row('name', 'meaning'),
    '|---|---|',
    ...Object.entries(COLUMNS).map(([name, meaning]) => row(`\`${name}\``, meaning)),
    '',
    '## Training statistics',
    '',
    "These describe the last update. They are in the same files, in `grapevine_training{name}`, and in `statistics` of `/api/curves`. CleanRL's names are in brackets.",
    '',
    row('name', 'unit', 'meaning', 'of'),
    '|---|---|---|---|',
    ...Object.entries(STATISTICS).map(([name, { meaning, unit, cleanRl }]) =>
      row(
        `\`${name}\`${cleanRl ? ` (${cleanRl})` : ''}`,
        unit,
        meaning,
        algorithmsWith(({ statistics }) => statistics?.includes(name)).join(', ') || 'all',
      ),
    ),
    row('`info/NAME`', '-', 'mean of NAME in the last info of the last 100 training episodes, over those that have it', 'all'),
    row('`info_sum/NAME`', '-', "mean of NAME's sum over each of those episodes, if NAME comes at every step", 'all'),
    '',
    'Success rate and `info/NAME` are there only where the environment [reports them](environments.md#success-rate-and-other-metrics).',
    '',
    '## `/metrics`, for Prometheus',
    '',
    'Labels are in braces. A metric whose value is not known is absent.',
    '',
    row('metric', 'kind', 'meaning'),
    '|---|---|---|',
    ...metrics.map(([name, { kind, labels, help }]) => row(`\`${name}${labels.length > 0 ? `{${labels.join(',')}}` : ''}\``, kind, help)),
    '',
  ].join('\n')
}

if (import.meta.main) process.stdout.write(glossary())

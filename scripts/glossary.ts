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
    '## `/metrics`, for Prometheus',
    '',
    'The unit is in the name; `_ratio` has none. A metric whose value is not known is absent.',
    '',
    row('metric', 'kind', 'labels', 'meaning'),
    '|---|---|---|---|',
    ...metrics.map(([name, { kind, labels, help }]) =>
      row(`\`${name}\``, kind, labels.map((label) => `\`${label}\``).join(', ') || '-', help),
    ),
    '',
    '## `--metrics tensorboard,csv`',
    '',
    'A line every two seconds, and one at the end, in `metrics/RUN` of the data folder, where `RUN` is the first 16 digits of the id of the run: event files for TensorBoard (`tensorboard --logdir FOLDER`; the step is',
    '`time/steps`) and a table as CSV, which has `unix_seconds` besides. Each start begins new files. An unknown value is left out, or empty. `wandb sync FOLDER` brings the event files into Weights & Biases.',
    '',
    row('name', 'meaning'),
    '|---|---|',
    ...Object.entries(COLUMNS).map(([name, meaning]) => row(`\`${name}\``, meaning)),
    '',
    '## Training statistics',
    '',
    'In the same files, as `grapevine_training{name}` and in `statistics` of `/api/curves`: of the last update. A CSV file gains a column when one first appears.',
    '',
    row('name', 'unit', 'meaning', 'of', 'in CleanRL'),
    '|---|---|---|---|---|',
    ...Object.entries(STATISTICS).map(([name, { meaning, unit, cleanRl }]) =>
      row(`\`${name}\``, unit, meaning, algorithmsWith(({ statistics }) => statistics?.includes(name)).join(', ') || 'all', cleanRl ?? '-'),
    ),
    row('`info/NAME`', '-', 'mean of NAME in the last info of the last 100 training episodes, over those that have it', 'all', '-'),
    '',
    'Success rate and `info/NAME` are there only where the environment [reports them](environments.md#success-rate-and-other-metrics).',
    '',
  ].join('\n')
}

if (import.meta.main) process.stdout.write(glossary())

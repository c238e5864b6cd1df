/** The kinds of file that `--metrics` can write. */
export const METRIC_FILES = ['tensorboard', 'csv'] as const
export type MetricFile = (typeof METRIC_FILES)[number]

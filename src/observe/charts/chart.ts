/**
 * A chart as plain values. This folder is the one chart layer of the dashboard and the reports: titles.js names each quantity, numbers.js
 * formats its values, and plot.js draws it. Its JavaScript runs in browsers as it is.
 */

export type Axis = 'time' | 'steps'

export type LinePoint = readonly [seconds: number, steps: number, value: number]

/** What a chart says about its quantity, and how the values are scaled and printed. */
export interface Caption {
  readonly title: string
  readonly about: string
  /** The quantity's name in TensorBoard and CSV files, which is Stable-Baselines3's where it has one. */
  readonly key?: string
  readonly log?: boolean
  /** A `share` lies between 0 and 1 and is printed in percent. `explained` is an explained variance, which is at most 1. */
  readonly kind?: 'return' | 'share' | 'explained'
  /** True if the values are settings, not measurements. Each then holds until the next, and is shown with all its digits. */
  readonly isSetting?: boolean
}

export interface LineLook {
  /** Empty for a chart's only line, whose latest value then stands beside the title. */
  readonly label: string
  /** The name of a colour variable in the style sheet. */
  readonly stroke: string
  readonly dash?: 'solid' | 'dashed' | 'dotted'
  readonly width?: number
  readonly dots?: boolean
  /** Marks a line that belongs to the preceding mean over seeds: an edge of its min-max band, or a seed that ran longer than the others. */
  readonly part?: 'low' | 'high' | 'seed'
}

export interface Line extends LineLook {
  /** If set, the line is drawn only with this x axis. */
  readonly axis?: Axis
  readonly points: readonly LinePoint[]
}

export interface Chart extends Caption {
  readonly lines: readonly Line[]
}

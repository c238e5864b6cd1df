/** A study is data: each of its tasks is run by each of its sides with each seed, and the sides are compared by one figure. */
import type { Comparison } from '../../../src/observe/comparison/model.ts'

/** Flags of `grapevine` by name, without dashes; `set.KEY` stands for `--set KEY=VALUE`. */
export type Flags = Readonly<Record<string, string>>

/** What the runner's flags can replace. A study takes the flags of those fields that all its runs have. */
export interface Setup {
  readonly algo: string
  readonly env: string
  readonly peers: number
  readonly steps: number
  readonly horizon: number
  readonly evalEvery: number
  readonly episodes: number
  readonly threshold: number | null
  /** Seconds. */
  readonly limit: number
  readonly python: string
  readonly fastest: boolean
  readonly flags: Flags
}

/** Plain data: it is sent to the run's process, and identifies the run in the results file. */
export type Run<Fields extends keyof Setup = never> = Pick<Setup, Fields> & { readonly seed: number }

export interface Result {
  /** Infinity: it never happened. NaN: it does not apply. */
  readonly figures: Readonly<Record<string, number>>
  /** Steps and return, then whatever else the study noted at that point. */
  readonly curve?: readonly (readonly [number, number, ...number[]])[]
}

/** One side of one task, with a result for each seed. */
export interface Row {
  readonly task: string
  readonly side: string
  readonly results: readonly Result[]
  readonly seeds?: readonly number[]
}

export interface Study<R extends Run = Run & Partial<Setup>> {
  /** A run is `setup`, its task, its side and the command line, each replacing fields of those before; their `flags` are merged. */
  readonly setup: Partial<R>
  readonly tasks?: Readonly<Record<string, Partial<R>>>
  /** Those that run without --tasks; absent: all. */
  readonly defaultTasks?: readonly string[]
  /** Names that stand for several tasks in --tasks. */
  readonly groups?: Readonly<Record<string, readonly string[]>>
  /** The first is the baseline. */
  readonly sides?: Readonly<Record<string, Partial<R>>>
  readonly defaultSides?: readonly string[]
  /** Each side that has no `peers` of its own runs with each of these. */
  readonly peers?: readonly number[]
  readonly seeds: { readonly first: number; readonly count: number }
  readonly figure: { readonly name: string; readonly better: 'lower' | 'higher' }
  /** Whether `side` runs `task`; absent: always. */
  applies?(task: string, side: string): boolean
  /** Set if runs are so short that starting a process would take most of their time. The runs of a side then share processes. */
  readonly isLight?: true
  /** Set if no figure is a measured time. Runs then use all cores, unless --jobs says otherwise. */
  readonly isUntimed?: true
  /** Called in a new process for each run, unless the study `isLight`. */
  measure(run: R): Promise<Result>
  /** Figures that depend on all sides of a task, such as the steps to a return that the baseline sets. */
  derive?(rows: readonly Row[]): readonly Row[]
  /** What all tasks show together: printed last, and its `picture` or `svg` plotted in place of their curves. */
  overall?(rows: readonly Row[]): { readonly text: string; readonly picture?: Comparison; readonly svg?: string }
}

/** What the rehearsal needs from the place where it runs, and from its caller. platform/node/preflight/stage.ts has the stages. */

import type { Options } from '../contract/options/options.ts'
import type { UsedFiles } from '../contract/used-files.ts'
import type { Alone, Depth, Replay, Replayed } from './plays.ts'
import type { Play } from './sample/play.ts'

/** Makes the plays for one environment with its options. A play rejects if the environment fails, hangs or ends its thread. */
export interface Stage {
  alone(depth: Depth): Promise<Alone>
  replay(alone: Alone, replay: Replay): Promise<Replayed>
  /** Plays new episodes for the sample. `added` has the options that the earlier plays have settled. */
  sample(added: Options): Promise<Play>
  /** Plays those episodes again in another process, which in Python may have another `hashSeed`. */
  repeatSample(added: Options, sample: Play, hashSeed?: number): Promise<Play>
  delay(added: Options): Promise<number>
  files(added: Options): UsedFiles | null
  /** Makes the next play begin in a new process or thread, in which no earlier instance has left anything behind. */
  clear(): Promise<void>
}

export interface Rehearsing {
  readonly depth: Depth
  /** Whether the run may have more than one instance. */
  readonly hasSeveral: boolean
  /** Whether each instance can get a process or thread of its own. That is not so for a class in the user's thread. */
  readonly canIsolate: boolean
  /** Whether to look for a hidden delay of the actions. */
  readonly seeksDelay?: boolean | undefined
  /** The keys of the observation that only the critics read. An action that shows in them alone is still hidden. */
  readonly criticOnly?: readonly string[] | undefined
  /** Set if other peers will compare their environment with this one. The rehearsal then finds its files and its sample too. */
  readonly forPeers?: {
    /** Why the environment may get no actions for a sample, as a clause, or null if it may. */
    readonly refusal: string | null
    /** For each repetition of the sample, the other hash seed that Python gets. */
    readonly hashSeeds: readonly (number | undefined)[]
  }
  /** Called before each play with what it does, as a clause. */
  readonly doing?: (what: string) => void
}

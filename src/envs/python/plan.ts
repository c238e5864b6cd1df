/**
 * What a `Bridge` shares with the thread that owns its Python processes: control words, memory for actions and answers, and a port for rare
 * messages. A lane takes one request at a time, except that `close` may interrupt another. The caller sleeps on the word PULSE.
 */
import type { MessagePort } from 'node:worker_threads'
import { GrapevineError } from '../../util/errors.ts'
import type { Picture } from '../picture.ts'
import { padded, type RowsLayout, rowsLayout } from './frames.ts'
import { SHARED_BYTES_MAX } from './limits.ts'
import type { Description } from './tasks/description.ts'
import type { PythonTask } from './tasks/names.ts'
import type { BridgeOptions } from './tasks/options.ts'

/**
 * Indices of the control words. PULSE changes with every answer, restart or sign of life, and each change restarts the caller's deadline.
 */
export const PULSE = 0
/** Counts the notices posted to the port, so that a step without notices need not read the port. */
export const NOTICES = 1
const CONTROL_WORDS = 2

/** Indices of each lane's words. ANSWERED counts the requests answered so far, modulo 2^32. */
export const ANSWERED = 0
/**
 * The word that says who sends the next step. READY: the caller may write it directly to the child, and sets BUSY until the child has
 * answered. SLOW: the caller asks the bridge thread, as for all other requests, because the child must be started first or has no named
 * pipe.
 */
export const STATE = 1
export const SLOW = 0
export const READY = 1
export const BUSY = 2
/** 1 while the caller writes to the child's pipe, which must not be closed during that time. */
export const WRITING = 2
/** Which of the lane's two slots holds the last answer. */
export const SLOT = 3
/** The file descriptor to which steps are written. */
export const PIPE = 4
const LANE_WORDS = 5

export interface BridgeMessage {
  readonly lane: number
  readonly request: BridgeRequest
}

export type BridgeRequest =
  | 'step'
  | 'close'
  | { readonly render: number }
  | { readonly move: Move }
  /** A complete goals frame, including its header. */
  | { readonly goals: Uint8Array }
  | {
      /**
       * A reset. A null `seed` means no reseeding, and null `flags` mean all rows. `options` is JSON for the environments' reset, or empty.
       */
      readonly seed: number | null
      readonly flags: Uint8Array | null
      readonly options: string
    }

export type BridgeNotice =
  | { readonly kind: 'failed'; readonly code: string; readonly message: string; readonly data: Readonly<Record<string, unknown>> }
  | { readonly kind: 'lost'; readonly message: string }
  | { readonly kind: 'info'; readonly row: number; readonly info: unknown }
  /** The encoded goal infos of the rows from `row` on. */
  | { readonly kind: 'goalInfos'; readonly row: number; readonly texts: readonly string[] }
  | { readonly kind: 'drawn'; readonly drawn: Drawn }
  | { readonly kind: 'moved'; readonly moved: Moved }
  /** `payload` is null if the process was lost. */
  | { readonly kind: 'rewards'; readonly payload: Uint8Array | null }

/** A rendered row, or the reason why it could not be rendered ("raised ..."). */
export type Drawn = { readonly picture: Picture } | { readonly reason: string }

/** A request for the move of a game's scripted opponent. */
export interface Move {
  readonly name: string
  readonly observation: readonly number[]
  readonly mask: readonly number[]
  readonly seed: number
}

/** An opponent's action as a flat row, or the reason why there is none ("raised ..."). */
export type Moved = { readonly action: readonly number[] } | { readonly reason: string }

/** A lane: the rows that one process steps. An environment's agents are never split between lanes. */
export interface LanePlan {
  readonly first: number
  readonly layout: RowsLayout
  /**
   * The byte offsets of the lane's two answer slots. Answers alternate between them, so the last one stays intact while the next arrives.
   */
  readonly slots: readonly [number, number]
  readonly words: Int32Array
}

export interface BridgePlan {
  readonly id: string
  readonly task: PythonTask
  /** The number of rows: one per agent of each environment. */
  readonly count: number
  readonly description: Description
  readonly options: BridgeOptions
  /** The steps after which Python truncates an episode, or null for no limit. */
  readonly maxEpisodeSteps: number | null
  /** Whether an episode that ends is followed by the next in the same step. */
  readonly autoreset: boolean
  readonly control: Int32Array
  /** Holds the actions at offset 0, followed by the lanes' answer slots. */
  readonly shared: SharedArrayBuffer
  readonly actionBytesPerRow: number
  readonly lanes: readonly LanePlan[]
}

export interface BridgeThreadData {
  readonly plan: BridgePlan
  /** The value of `{index}` for each environment. Empty if no argument uses the placeholder. */
  readonly indices: readonly number[]
  readonly port: MessagePort
}

/**
 * Divides `worlds` environments among the child processes, and lays out the shared memory. Throws `shape` if it would exceed
 * SHARED_BYTES_MAX.
 */
export function planBridge(
  facts: Pick<BridgePlan, 'id' | 'task' | 'description' | 'options' | 'maxEpisodeSteps' | 'autoreset'>,
  worlds: number,
): BridgePlan {
  const { id, description, options } = facts
  const { action, agents } = description
  const width = action.kind === 'discrete' ? 1 : action.size + (action.kind === 'composite' ? action.choices.length : 0)
  const actionBytesPerRow = 4 * width
  const count = worlds * agents
  const processes = Math.min(options.processes, worlds)
  let at = padded(count * actionBytesPerRow)
  const lanes = Array.from({ length: processes }, (_, index): LanePlan => {
    const first = agents * Math.floor((index * worlds) / processes)
    const layout = rowsLayout(agents * Math.floor(((index + 1) * worlds) / processes) - first, description)
    const slots = [at, at + padded(layout.maxBytes)] as const
    at += 2 * padded(layout.maxBytes)
    return { first, layout, slots, words: sharedWords(LANE_WORDS) }
  })
  if (at > SHARED_BYTES_MAX)
    throw new GrapevineError(
      'shape',
      'local',
      `${count} rows of ${id} would need ${Math.ceil(at / 1_048_576)} MiB of shared memory, but the bridge takes at most ${SHARED_BYTES_MAX / 1_048_576}; use fewer rows.`,
      { id, count },
    )
  return { ...facts, count, control: sharedWords(CONTROL_WORDS), shared: new SharedArrayBuffer(at), actionBytesPerRow, lanes }
}

function sharedWords(count: number): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT * count))
}

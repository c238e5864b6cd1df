/**
 * What a `Bridge` shares with the thread that owns its Python processes: control words (shared 32-bit integers), memory for actions and
 * answers, and a port for rare messages. The caller, which is the thread that steps the environment, sleeps on the word PULSE.
 *
 * A lane is the rows that one worker steps. A lane takes one request at a time, except that `close` may interrupt another. A direct step is
 * one that the caller writes to a Python process itself (direct-steps.ts). The process then writes its result to a shared answer file, and
 * announces it with a receipt on a pipe.
 */

import type { MessagePort } from 'node:worker_threads'
import { GrapevineError } from '../../util/errors.ts'
import { sharedWords } from '../../util/threads/shared.ts'
import type { Picture } from '../picture.ts'
import type { FaultFacts } from '../types.ts'
import { padded, type RowsLayout, rowsLayout } from './frames.ts'
import { SHARED_BYTES_MAX, TEXT_BYTES_MAX } from './limits.ts'
import type { Description } from './tasks/form.ts'
import type { PythonTask } from './tasks/names.ts'
import type { BridgeOptions } from './tasks/options.ts'

/**
 * This and the next constants are indices into `BridgePlan.control`. PULSE is a counter that changes with every answer, restart or sign of
 * life of a worker, and each change restarts the caller's deadline.
 */
export const PULSE = 0
/** The index of a counter of the notices posted to the port, so that a step without notices need not read the port. */
export const NOTICES = 1
/** The index of the answer file's descriptor (answer-file.ts). */
export const ANSWER_FILE = 2
/** The index of the file descriptor from which the receipts of direct steps are read. */
export const RECEIPTS = 3
/** The index of a flag that is 1 while the caller waits on the receipt pipe, and so would not notice a change of PULSE. */
export const LISTENING = 4
const CONTROL_WORDS = 5

/**
 * This and the next constants are indices into `LanePlan.words`. ANSWERED counts the requests that the bridge thread has answered, modulo
 * 2^32.
 */
export const ANSWERED = 0
/**
 * The index of a flag that is 1 while the child takes direct steps. The flag is 0 if the child has failed, must be started or reset first,
 * or cannot reach the answer file.
 */
export const READY = 1
/** The index of a flag that is 1 while the caller writes to the child's pipe, which must not be closed during that time. */
export const WRITING = 2
/** The index of the word that says which of the lane's two answer buffers (0 or 1) holds the last answer. */
export const SLOT = 3
/** The index of the file descriptor to which direct steps are written. */
export const PIPE = 4
/**
 * The index of the sequence number of the direct step whose answer the caller has not read yet. That number is 0 if there is no such step.
 */
export const SENT = 5
/**
 * The index of a counter of the steps since the child was started, up to RECOVERED_STEPS. A complete episode sets the counter to that
 * maximum.
 */
export const GOOD_STEPS = 6
const LANE_WORDS = 7

export interface BridgeMessage {
  readonly lane: number
  readonly request: BridgeRequest
}

export type BridgeRequest =
  | 'step'
  | 'close'
  /** Reports that the answer to a direct step was invalid, and why. The bridge thread completes that step by replacing the child. */
  | { readonly invalid: string }
  | { readonly render: number }
  | { readonly move: Move }
  /** A request to compute rewards for hindsight replay, already encoded by `goalsFrame`. */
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
  // A Python process failed and is restarted, so training continues.
  | { readonly kind: 'lost'; readonly message: string; readonly facts: FaultFacts }
  | { readonly kind: 'row'; readonly lane: number; readonly notice: RowNotice }
  | { readonly kind: 'answer'; readonly value: BridgeAnswer }

/** The result of a request to render, to move, or to compute rewards. */
export type BridgeAnswer = Drawn | Moved | Uint8Array

/**
 * A report about one row, counted from the lane's first row. With `reason`, a fault ended the row's episode and its environment was
 * recreated; `reason` is a phrase such as "raised ...". With `info`, the row's episode ended with that info. `goalInfos` has the infos that
 * hindsight replay needs, for this row and the following rows. `taskRewards` has those rows' rewards beneath the wrappers that scale them.
 */
export type RowNotice = { readonly row: number } & (
  | { readonly reason: string }
  | { readonly info: unknown }
  | { readonly goalInfos: readonly string[] }
  | { readonly taskRewards: readonly (number | null)[] }
)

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

/** A lane: the rows of one worker. An environment's agents are never split between lanes. */
export interface LanePlan {
  /** The byte offset of the lane's rows in the answer file. */
  readonly answerAt: number
  /** The byte offset of the lane's notices in the answer file. It lies beyond `answerBytes`, where the file is sparse. */
  readonly noticesAt: number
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
  /** The size of the part of the answer file that workers map into memory. */
  readonly answerBytes: number
  readonly lanes: readonly LanePlan[]
}

export interface BridgeThreadData {
  readonly plan: BridgePlan
  /** Each environment's own number, which replaces `{index}` in its arguments. Empty if no argument uses the placeholder. */
  readonly indices: readonly number[]
  /** Whether the thread and its Python process go on to serve the next vector environment. */
  readonly keepsProcess: boolean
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
  const layouts = divided(worlds, processes).map((size) => rowsLayout(agents * size, description))
  let [first, answerAt] = [0, padded(Int32Array.BYTES_PER_ELEMENT * layouts.length)]
  const answerBytes = layouts.reduce((sum, layout) => sum + padded(layout.maxBytes), answerAt)
  const lanes = layouts.map((layout, index): LanePlan => {
    const bytes = padded(layout.maxBytes)
    const places = { first, answerAt, noticesAt: answerBytes + index * TEXT_BYTES_MAX, slots: [at, at + bytes] as const }
    first += layout.count
    answerAt += bytes
    at += 2 * bytes
    return { layout, ...places, words: sharedWords(LANE_WORDS) }
  })
  if (at > SHARED_BYTES_MAX)
    throw new GrapevineError(
      'shape',
      'local',
      `${count} rows of ${id} would need ${Math.ceil(at / 1_048_576)} MiB of shared memory, but the bridge takes at most ${SHARED_BYTES_MAX / 1_048_576}; use fewer rows.`,
      { id, count },
    )
  const control = sharedWords(CONTROL_WORDS)
  return { ...facts, count, control, shared: new SharedArrayBuffer(at), actionBytesPerRow, answerBytes, lanes }
}

/** The number of this vector's first row among all rows of the peer, whose environments may be divided among several threads (shards). */
export function firstRowInPeer({ options, description }: BridgePlan): number {
  return (options.firstEnvironment ?? 0) * description.agents
}

/** Splits `total` into `parts` nearly equal integers. */
function divided(total: number, parts: number): number[] {
  return Array.from({ length: parts }, (_, i) => Math.floor(((i + 1) * total) / parts) - Math.floor((i * total) / parts))
}

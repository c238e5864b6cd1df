/**
 * What the caller, which is the thread that steps the environment, shares with the bridge thread that owns its Python processes: control
 * words (shared 32-bit integers), and memory for actions and answers. A lane is the rows of one worker. A direct step is one that the
 * caller writes to a Python process itself (direct-steps.ts).
 */

import { GrapevineError } from '../../util/errors.ts'
import { sharedWords } from '../../util/threads/shared.ts'
import { sizeOf } from '../contract/spaces.ts'
import { type Rows, shareBounds } from '../host/protocol.ts'
import type { PythonTask } from '../identity/python-names.ts'
import { HEADER_BYTES, padded, type RowsLayout, rowsLayout } from './frames.ts'
import { SHARED_BYTES_MAX, TEXT_BYTES_MAX } from './limits.ts'
import { actionSpaceOf, type Description, isTeam } from './tasks/form.ts'
import type { BridgeOptions } from './tasks/options.ts'

/**
 * This and the next constants are indices into `BridgePlan.control`. PULSE is the `Link.pulse` of all workers, and also changes with each
 * of their signs of life. Each change restarts the caller's deadline.
 */
export const PULSE = 0
/** The index of the answer file's descriptor (answer-file.ts). */
export const ANSWER_FILE = 1
/** The index of the file descriptor from which the receipts of direct steps are read. */
export const RECEIPTS = 2
/** The index of a flag that is 1 while the caller waits on the receipt pipe, and so would not notice a change of PULSE. */
export const LISTENING = 3
const CONTROL_WORDS = 4

/**
 * This and the next constants are indices into `LanePlan.words`. READY is 1 while the child takes direct steps. It is 0 if the child has
 * failed, must be started first, or cannot reach the answer file.
 */
export const READY = 0
/** The index of a flag that is 1 while the caller writes to the child's pipe, which must not be closed during that time. */
export const WRITING = 1
/** The index of the file descriptor to which direct steps are written. */
export const PIPE = 2
/** The index of the sequence number of the direct step whose answer the caller has not read yet. Without such a step it is at most 0. */
export const SENT = 3
const LANE_WORDS = 4

/** An instance's agents are never split between lanes. */
export interface LanePlan {
  readonly first: number
  readonly layout: RowsLayout
  /** The byte offset of the lane's step frame in the shared memory, and its length. */
  readonly frameAt: number
  readonly frameBytes: number
  /** The byte offset of the lane's last answer in the shared memory. */
  readonly rowsAt: number
  /** The byte offset of the lane's rows in the answer file. */
  readonly answerAt: number
  /** The byte offset of the lane's notices in the answer file. It lies beyond `answerBytes`, where the file is sparse. */
  readonly noticesAt: number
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
  readonly shared: SharedArrayBuffer
  /** The size of the part of the answer file that workers map into memory. */
  readonly answerBytes: number
  readonly lanes: readonly LanePlan[]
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
  const { agents } = description
  const count = worlds * agents
  const bounds = shareBounds(worlds, Math.min(options.processes, worlds))
  const layouts = bounds.slice(1).map((end, i) => rowsLayout(agents * (end - bounds[i]!), description))
  let [at, answerAt] = [0, padded(Int32Array.BYTES_PER_ELEMENT * layouts.length)]
  const answerBytes = layouts.reduce((sum, layout) => sum + padded(layout.maxBytes), answerAt)
  const lanes = layouts.map((layout, i): LanePlan => {
    // Each row has its action, and a flag that says whether it is ignored.
    const frameBytes = HEADER_BYTES + layout.count * (4 * sizeOf(actionSpaceOf(description)) + 1)
    const places = { frameAt: at, rowsAt: at + padded(frameBytes), answerAt, noticesAt: answerBytes + i * TEXT_BYTES_MAX }
    answerAt += padded(layout.maxBytes)
    at = places.rowsAt + padded(layout.maxBytes)
    return { first: agents * bounds[i]!, layout, frameBytes, ...places, words: sharedWords(LANE_WORDS) }
  })
  if (at > SHARED_BYTES_MAX) {
    const message = `${count} rows of ${id} would need ${Math.ceil(at / 1_048_576)} MiB of shared memory, but the bridge takes at most ${SHARED_BYTES_MAX / 1_048_576}; use fewer rows.`
    throw new GrapevineError('shape', 'local', message, { id, count })
  }
  return { ...facts, count, control: sharedWords(CONTROL_WORDS), shared: new SharedArrayBuffer(at), answerBytes, lanes }
}

/** Typed views of a lane's part of the shared memory. */
export function rowsOf({ shared, description, lanes }: BridgePlan, lane: number): Rows {
  const { layout, frameAt, frameBytes, rowsAt } = lanes[lane]!
  const { count, width, type, choices, presentAt } = layout
  const bytes = (from: number, each = 1) => new Uint8Array(shared, rowsAt + from, count * each)
  const values = (from: number) => (type === 'u8' ? bytes(from, width) : new Float32Array(shared, rowsAt + from, count * width))
  const pair = (from: number, each = 1) => ({ observations: bytes(from, each), finalObservations: bytes(from + count * each, each) })
  const Actions = description.action.kind === 'discrete' ? Int32Array<SharedArrayBuffer> : Float32Array<SharedArrayBuffer>
  // A worker can leave out only rows that are whole environments with one player.
  const skips = !description.vector && !description.players && !isTeam(description)
  return {
    actions: new Actions(shared, frameAt + HEADER_BYTES, count * sizeOf(actionSpaceOf(description))),
    ignored: skips ? new Uint8Array(shared, frameAt + frameBytes - count, count) : undefined,
    observations: values(layout.observationsAt),
    finalObservations: values(layout.finalsAt),
    rewards: new Float64Array(shared, rowsAt, count),
    terminated: bytes(layout.terminatedAt),
    truncated: bytes(layout.truncatedAt),
    actionMasks: choices > 0 ? pair(layout.masksAt, choices) : undefined,
    team: isTeam(description) ? { agents: description.agents, present: bytes(presentAt), over: bytes(presentAt + count) } : undefined,
    movers: description.players === 2 ? pair(layout.moversAt) : undefined,
  }
}

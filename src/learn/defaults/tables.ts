/** Decides whether a new run reads tables row by row, and checks the user's `observationLayout` against the planned network. */

import type { VectorEnvironment } from '../../envs/contract/types.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { assignment, flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { isConvolutional } from '../networks/pictures.ts'
import { hasTables } from '../networks/tables.ts'
import { CLASSIC_PRESET } from '../presets.ts'
import type { Survey, TaskChoices } from '../task.ts'
import { stacksRows } from './history.ts'
import { type ObservationLayout, type Tables, tablesIn } from './shapes.ts'

/** The fields of a task (../task.ts) that these decisions read. */
interface Choices {
  readonly observationLayout?: ObservationLayout
  readonly hyperparameters: Readonly<Record<string, unknown>>
  readonly source?: { readonly wrappers: readonly WrapperUse[] }
  readonly preset?: string
  readonly network?: NetworkSpec
  readonly frameStack?: TaskChoices['frameStack']
  readonly convolves?: boolean
  readonly convolutions?: unknown
  readonly hasOwnModel?: true
  readonly lacksTables?: true
  readonly survey?: Survey | null
}

/**
 * Whether the network gets layers that all rows of a table share. Otherwise dense layers read the table, including the padding of a
 * Sequence.
 */
export function readsTables({ observationLayout = 'table', hasOwnModel, lacksTables }: Choices): boolean {
  return observationLayout === 'table' && !hasOwnModel && !lacksTables
}

/**
 * The wrappers that mark a Box as a table. Unless the user asks for tables, there are no such wrappers if something else decides how to
 * read the observation: a preset, Stable-Baselines3's `policy`, stacked frames, convolutions, a given network, or a turn-based game.
 */
export function tableWrappers(task: Choices, inner: VectorEnvironment, isTuned: boolean): Tables {
  const { observationLayout, network, frameStack = 1 } = task
  const isAsked = observationLayout === 'table' || (network !== undefined && hasTables(network))
  const isStacked = stacksRows(inner.observationSpace, frameStack)
  const isGiven = isStacked || [task.convolves, task.convolutions, network].some((choice) => choice !== undefined)
  const isFree = !isTuned && task.preset !== CLASSIC_PRESET && !isGiven && inner.movers === undefined
  if (!readsTables(task) || !(isAsked || isFree)) return { tables: [], views: [] }
  const found = tablesIn(inner.observationSpace, inner.actionSpace, task.survey?.contents ?? [], observationLayout)
  // Hindsight replay would not relabel the copy of a goal, and a given network may have no inputs for copies.
  const isPlain = task.hyperparameters.hindsight === true || network?.input[0] === inner.observationSpace.low.length
  return isPlain ? { ...found, views: [] } : likeSource(found, task.source?.wrappers ?? [], inner.observationSpace.parts?.length ?? 1)
}

/**
 * Returns the table wrappers of the policy that the run starts from, if they read the same parts as those `found`. That policy's layers
 * then fit even if the number of rows has changed. Otherwise returns `found`.
 */
function likeSource(found: Tables, source: readonly WrapperUse[], parts: number): Tables {
  const views = source.filter(({ id, options }) => id === 'copyPart' || (id === 'table' && options.turned === 1))
  const theirs = { tables: source.filter((wrapper) => wrapper.id === 'table' && !views.includes(wrapper)), views }
  const read = (all: Tables) =>
    Array.from({ length: parts }, (_, part) => [...all.tables, ...all.views].some(({ options }) => options.part === part))
  // A transposed copy is addressed by its index after the original parts, which is right only if the number of parts is unchanged.
  const placeOf = (i: number) => parts - 1 + views.slice(0, i).filter(({ id }) => id === 'copyPart').length
  const areInPlace = views.every(({ options }, i) => views[i - 1]?.options.flat !== 0 || options.part === placeOf(i))
  return areInPlace && String(read(theirs)) === String(read(found)) ? theirs : found
}

/** Throws `usage` if the user chose a layout that `network` does not have. */
export function requireLayout(task: Choices, network: NetworkSpec, wrappers: readonly WrapperUse[]): void {
  const { observationLayout: layout } = task
  const image = isConvolutional(network) && wrappers.some(({ id }) => id === 'image' || id === 'scalePictures')
  if (layout === undefined || { table: hasTables(network), grid: isConvolutional(network), image, flat: !hasTables(network) }[layout])
    return
  const why =
    layout === 'table' && !readsTables(task)
      ? `needs ${flag('engine', 'wasm')} and built-in layers`
      : `is for a Box of ${layout === 'image' ? 'at least 4 x 4 pixels' : 'rows and columns that is no image, and'} that no preset, given wrapper or given network reads otherwise`
  throw new GrapevineError('usage', 'local', `${assignment('observationLayout', layout)} ${why}; leave it out.`)
}

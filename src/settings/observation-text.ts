/** Says in one line how a run reads each part of its observation. */

import { spansOf } from '../envs/contract/spans.ts'
import type { BoxSpace, ObservationPart } from '../envs/contract/types.ts'
import type { WrapperUse } from '../envs/wrappers/wrap.ts'
import { isTable } from '../learn/networks/tables.ts'

/** `space` is the observation after the `wrappers`. Undefined if it is a single vector, of which there is nothing to say. */
export function observationText(space: BoxSpace, wrappers: readonly WrapperUse[]): string | undefined {
  const { parts = [] } = space
  const spans = spansOf(space)
  const texts = parts.flatMap((part, i) => {
    if (part.isCopy || part.isAction) return []
    const image = wrappers.find(({ id, options }) => id === 'image' && (options.part ?? 0) === i)
    const traits = [
      kindText(part, spans[i]!.size),
      ...(image ? scaleTexts(image) : part.scaling && !part.isGrid ? ['scaled to 0..1'] : []),
      ...((part.ownFrames ?? 1) > 1 ? [`${part.ownFrames} frames from the environment`] : []),
      ...(part.frames ? [`${part.frames} frames stacked`] : []),
    ]
    return `${parts.length > 1 ? `${part.name}: ` : ''}${traits.join(', ')}`
  })
  return texts.length === 0 || (parts.length === 1 && parts[0]!.kind === 'vector' && !isTable(parts[0]!)) ? undefined : texts.join('; ')
}

function kindText(part: ObservationPart, size: number): string {
  const { kind, shape, axes = [], isGrid, isSequence, frames = 1, ownFrames = 1 } = part
  if (kind === 'picture') return `${isGrid ? 'grid' : 'image'} of ${shape.with(2, shape[2]! / frames / ownFrames).join(' x ')}`
  if (isSequence) return `sequence of rows of ${axes[1]! - 1}`
  return isTable(part) ? `table of ${axes.join(' x ')}` : `vector of ${size / frames}`
}

function scaleTexts({ options: { centre = 0, spread = 1, fill } }: WrapperUse): string[] {
  const listed = (numbers: unknown): string => (Array.isArray(numbers) ? `[${numbers.join(' ')}]` : String(numbers))
  return [`centred on ${listed(centre)} and divided by ${listed(spread)}`, ...(fill === undefined ? [] : ['holes filled'])]
}

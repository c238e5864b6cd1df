/** The normalisation of a policy's input, laid out like the network's input, for export formats that hold only a graph. */
import { flatOffsets } from '../../envs/contract/options/offsets.ts'
import { actionRowSize } from '../../envs/wrappers/action-row.ts'
import { LINEAR_UP_TO } from '../../envs/wrappers/image-scale.ts'
import { interleave, type Planes } from '../../envs/wrappers/planes.ts'
import type { StackedRun } from '../../envs/wrappers/stacking.ts'
import { stackedConstants } from '../../envs/wrappers/time.ts'
import type { ObservationStage, PolicyFacts, SequenceFacts } from '../../ports/policy.ts'
import { GrapevineError } from '../../util/errors.ts'
import { observedWidth, scalesOf, stagesOf } from '../observing.ts'

/** Computes (x - mean) * scale per input value, clipped to +-clip. An infinite `clip` means no clipping. */
export interface InputNormalisation {
  readonly mean: readonly number[]
  readonly scale: readonly number[]
  readonly clip: readonly number[]
  /** Set for an image, which is not clipped but compressed (envs/wrappers/image-scale.ts): what replaces its holes, and NaN elsewhere. */
  readonly fill?: readonly number[]
}

/**
 * The normalisations in the order in which they are applied. Those that precede frame stacking are repeated for each frame. The
 * normalisations of Sequence spaces are left out; `rowNormalisations` returns them.
 */
export function inputNormalisations(facts: PolicyFacts): InputNormalisation[] {
  let width = observedWidth(facts)
  let found: InputNormalisation[] = []
  for (const stage of facts.observe) {
    if (stage.kind === 'stack' || stage.kind === 'transpose' || stage.kind === 'append' || stage.kind === 'lastAction') {
      const each = (values: readonly number[], ofAction = 0) => rearranged(values, stage, ofAction)
      found = found.map((one) => mapped(one, each))
      width = each(new Array<number>(width).fill(0)).length
    } else if (stage.kind === 'image') found.push(imageScaling(stage, width))
    else if (stage.kind !== 'normaliseRows') found.push(stage.kind === 'scale' ? scaling(stage, width) : normalisation(stage, width))
  }
  return found
}

/** Applies `change` to each list of a normalisation. Its second argument is the entry that would leave an input as it is. */
export function mapped(
  { mean, scale, clip, fill }: InputNormalisation,
  change: (values: readonly number[], neutral: number) => readonly number[],
): InputNormalisation {
  return {
    mean: change(mean, 0),
    scale: change(scale, 1),
    clip: change(clip, Number.POSITIVE_INFINITY),
    ...(fill && { fill: change(fill, Number.NaN) }),
  }
}

/** The policy's offsets for each value of the network's input, and for the columns of each Sequence. Null if it has none. */
export function inputOffsets(facts: PolicyFacts): { readonly input: readonly number[]; readonly rows: readonly number[][] } | null {
  const { offsets, sequences = [], observe } = facts
  if (offsets === undefined) return null
  const flat = [...flatOffsets(offsets, sequences, observedWidth(facts))]
  return {
    input: observe.reduce<readonly number[]>((values, stage) => rearranged(values, stage, 0), flat),
    rows: sequences.map(({ from, columns }) => flat.slice(from, from + columns)),
  }
}

/** Moves one constant for each input value to where `stage` moves that value. The values of the last action get `ofAction`. */
function rearranged(values: readonly number[], stage: ObservationStage, ofAction: number): readonly number[] {
  if (stage.kind === 'lastAction') return values.concat(new Array<number>(actionRowSize(stage)).fill(ofAction))
  if (stage.kind === 'append') return values.concat(values.slice(stage.from, stage.from + stage.size))
  if (stage.kind === 'stack') return repeated(values, stage)
  return stage.kind === 'transpose' ? transposed(values, stage) : values
}

/** The normalisations of each row of the Sequence with the index `sequence`. */
export function rowNormalisations({ observe }: PolicyFacts, sequence: number): InputNormalisation[] {
  return observe.flatMap((stage) =>
    stage.kind === 'normaliseRows' && stage.sequence === sequence ? normalisation({ ...stage, kind: 'normalise' }, 0) : [],
  )
}

/** The Sequences with their offsets in the network's input, where stacked images may precede them. */
export function inputSequences({ sequences = [], observe }: PolicyFacts): readonly SequenceFacts[] {
  return afterStacking(sequences, observe)
}

/**
 * The index ranges of the network's input that are copied to its end (the wrapper `copyPart`). The exported graph makes those copies, so
 * its caller does not supply them.
 */
export function inputCopies({ observe }: PolicyFacts): readonly StageOf<'append'>[] {
  return afterStacking(
    observe.filter((stage) => stage.kind === 'append'),
    observe,
  )
}

function afterStacking<Placed extends { readonly from: number }>(placed: readonly Placed[], observe: PolicyFacts['observe']): Placed[] {
  const stacks = observe.flatMap((stage) => (stage.kind === 'stack' && 'runs' in stage ? [stage.runs] : []))
  const moved = (from: number, runs: readonly StackedRun[]) => stackedPlanes({ from, size: 0, channels: 0 }, runs).from
  return placed.map((each) => ({ ...each, from: stacks.reduce(moved, each.from) }))
}

/**
 * The images and grids within a flat input that the caller supplies channels-first, sorted by offset. Stacked frames count as extra
 * channels. Empty for an input that is not flat, because such an input is already channels-last.
 */
export function inputPlanes({ network, channelsFirst = [], observe }: PolicyFacts): Planes[] {
  if (network.input.length > 1) return []
  let found = [...channelsFirst]
  for (const stage of observe) {
    if (stage.kind === 'transpose') found.push(stage)
    if (stage.kind === 'stack' && 'runs' in stage) found = found.map((planes) => stackedPlanes(planes, stage.runs))
  }
  return found.sort((one, other) => one.from - other.from)
}

function stackedPlanes({ from, size, channels, ...rest }: Planes, runs: readonly StackedRun[]): Planes {
  let [before, after] = [0, 0]
  for (const { cells, depth, frames } of runs) {
    if (before === from) return { ...rest, from: after, size: size * frames, channels: channels * frames }
    before += cells * depth
    after += cells * depth * frames
  }
  throw new GrapevineError(
    'bad_policy',
    'local',
    'This policy cannot be exported: its frame stack does not fit the parts of its observation.',
  )
}

type StageOf<K extends ObservationStage['kind']> = Extract<ObservationStage, { kind: K }>

/** The identity normalisation for `width` values. */
function identity(width: number) {
  const all = (value: number) => new Array<number>(width).fill(value)
  return { mean: all(0), scale: all(1), clip: all(Number.POSITIVE_INFINITY) }
}

function normalisation(stage: StageOf<'normalise'>, width: number): InputNormalisation {
  const { mean, clip, runs } = stage
  const scales = scalesOf(stage)
  const made = identity(runs === undefined ? mean.length : width)
  let k = 0
  for (const { from, size } of runs ?? [{ from: 0, size: mean.length }]) {
    for (let i = from; i < from + size; i++, k++) {
      made.mean[i] = mean[k]!
      made.scale[i] = scales[k]!
      made.clip[i] = clip
    }
  }
  return made
}

function scaling({ pictures }: StageOf<'scale'>, width: number): InputNormalisation {
  const made = identity(width)
  for (const { from, size, low, high } of pictures) {
    made.mean.fill(low, from, from + size)
    made.scale.fill(1 / (high - low), from, from + size)
  }
  return made
}

function imageScaling({ from, size, centres, spreads, fills }: StageOf<'image'>, width: number): InputNormalisation {
  const made = { ...identity(width), fill: new Array<number>(width).fill(Number.NaN) }
  for (let i = 0; i < size; i++) {
    made.mean[from + i] = centres[i % centres.length]!
    made.scale[from + i] = 1 / spreads[i % centres.length]!
    made.fill[from + i] = fills[i % centres.length]!
  }
  made.clip.fill(LINEAR_UP_TO, from, from + size)
  return made
}

function transposed(values: readonly number[], stage: StageOf<'transpose'>): number[] {
  const moved = [...values]
  interleave(stage, values, moved)
  return moved
}

function repeated(values: readonly number[], stage: StageOf<'stack'>): number[] {
  return stackedConstants(values, placedRuns(stage, values.length))
}

/** The runs of a frame stack whose input has `width` values, each with the index at which it begins in that input. */
export function placedRuns(stage: StageOf<'stack'>, width: number): (StackedRun & { readonly from: number })[] {
  let end = 0
  return ('runs' in stage ? stage.runs : [{ cells: width / stage.depth, depth: stage.depth, frames: stage.frames }]).map((run) => {
    end += run.cells * run.depth
    return { ...run, from: end - run.cells * run.depth }
  })
}

/** The runs of the policy's frame stack. Empty if it has none. */
export function stackRuns(facts: PolicyFacts): ReturnType<typeof placedRuns> {
  const widths = stageWidths(facts)
  return facts.observe.flatMap((stage, i) => (stage.kind === 'stack' ? placedRuns(stage, widths[i]!) : []))
}

/** The number of values that each stage of `facts.observe` takes. */
export function stageWidths(facts: PolicyFacts): readonly number[] {
  return [observedWidth(facts), ...stagesOf(facts.observe, observedWidth(facts)).map(({ width }) => width)]
}

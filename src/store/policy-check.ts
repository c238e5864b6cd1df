/** Validates the parts of a policy file's metadata (`PolicyFacts`) that acting depends on. The file may come from an untrusted source. */

/** The most values in one observation or action. A policy's own limit, MAX_GRAPH_FLOATS in learn/limits.ts, is at least as strict. */
const MAX_VALUES = 16 * 1_048_576

/** The name of the first malformed field, or null if there is none. The network is validated later, when its layout is computed. */
export function malformedField(facts: unknown): string | null {
  if (!isObject(facts)) return 'policy'
  const { network, observationShape, observe, action } = facts
  for (const name of ['instances', 'trialEpisodes']) if (facts[name] !== undefined && !isSize(facts[name])) return name
  if (!isNumber(facts.rewardScale ?? 1)) return 'rewardScale'
  if (facts.valueOffset !== undefined && !isValueOffset(facts.valueOffset)) return 'valueOffset'
  if (![undefined, 'own', 'flat'].includes(facts.forms as string)) return 'forms'
  if (!isListOf(facts.declaredSpaces ?? [], isObject)) return 'declaredSpaces'
  if (!isObject(network)) return 'network'
  if (facts.environment !== undefined && !isEnvironment(facts.environment)) return 'environment'
  if (!isListOf(observationShape, isSize) || observationShape.reduce((total, size) => total * size, 1) > MAX_VALUES)
    return 'observationShape'
  const { sequences } = facts
  const width = observationShape.reduce((total, size) => total * size, 1)
  if (!areSequences(sequences, width, network.parts)) return 'sequences'
  if (!isListOf(facts.offsets ?? [], (pair) => isOffset(pair, width))) return 'offsets'
  if (!isListOf(observe, isObservationStage) || !observe.every((stage) => fitsItsSequence(stage, sequences))) return 'observe'
  if (!isListOf(facts.channelsFirst ?? [], (planes) => isObservationStage({ ...Object(planes), kind: 'transpose' }))) return 'channelsFirst'
  if (!isObject(action)) return 'action'
  return isAction(action) ? null : 'action'
}

/**
 * Whether the Sequence observations in `sequences` lie one after another within an observation of `width` values, and match the Sequences
 * among the network's `parts`, if the network has any.
 */
function areSequences(sequences: unknown, width: number, parts: unknown): boolean {
  const tables = Array.isArray(parts) ? parts.filter((part) => part?.table?.isSequence) : []
  const shapes = tables.map(({ shape, table }) => table.isSequence === true && shape)
  if (sequences === undefined) return shapes.length === 0
  if (!isListOf(sequences, isObject) || sequences.length === 0) return false
  let end = 0
  for (const [i, { name, from, rows, columns }] of sequences.entries()) {
    if (typeof name !== 'string' || !(from === 0 || isSize(from)) || from < end || !isSize(rows) || !isSize(columns)) return false
    if (shapes.length > 0 && (shapes.length !== sequences.length || String(shapes[i]) !== String([rows, columns + 1]))) return false
    end = from + rows * (columns + 1)
  }
  return end <= width
}

function isOffset(pair: unknown, width: number): boolean {
  return Array.isArray(pair) && (pair[0] === 0 || isSize(pair[0])) && pair[0] < width && isNumber(pair[1])
}

function fitsItsSequence(stage: object, sequences: unknown): boolean {
  const { kind, sequence, rows, mean, variance } = stage as Readonly<Record<string, unknown> & Record<'mean' | 'variance', number[]>>
  if (kind !== 'normaliseRows') return true
  const own = Number.isSafeInteger(sequence) ? Object(sequences)[sequence as number] : undefined
  return own !== undefined && own.rows === rows && own.columns === mean.length && own.columns === variance.length
}

function isEnvironment(environment: unknown): boolean {
  if (!isObject(environment) || !isObject(environment.options)) return false
  const { files, spaces } = environment
  const isTexts = (value: unknown) => isListOf(value, (each) => typeof each === 'string')
  if (spaces !== undefined && !(isObject(spaces) && isListOf(spaces.observation, isTexts) && isListOf(spaces.action, isTexts))) return false
  return (
    files === undefined ||
    (isObject(files) && isListOf(files.digests, isTexts) && [files.included ?? [], files.excluded ?? []].every(isTexts))
  )
}

function isAction({ kind, n, choices, size, stages }: Readonly<Record<string, unknown>>): boolean {
  if (kind === 'discrete') return isSize(n)
  const several = kind === 'composite' && isListOf(choices, isSize) && choices.length > 0 && choices.length <= MAX_VALUES
  const sized = isSize(size) || (several && size === 0)
  return (kind === 'box' || several) && sized && isListOf(stages, (stage) => isActionStage(stage, size as number))
}

function isObservationStage(stage: unknown): stage is object {
  if (!isObject(stage)) return false
  const { kind, clip, epsilon, mean, variance, runs, pictures, frames, depth } = stage
  const isRun = (run: unknown) => isObject(run) && (run.from === 0 || isSize(run.from)) && isSize(run.size)
  if (kind === 'stack')
    return runs === undefined
      ? isSize(frames) && isSize(depth)
      : isListOf(runs, (run) => isObject(run) && [run.cells, run.depth, run.frames].every(isSize))
  if (kind === 'lastAction')
    return (
      isListOf(stage.choices, isSize) && isListOf(stage.bounds, (pair) => pair === null || (isListOf(pair, isNumber) && pair.length === 2))
    )
  if (kind === 'append') return isRun(stage)
  const divides = (count: unknown) => isRun(stage) && isSize(count) && Number(stage.size) % count === 0
  if (kind === 'transpose') return isSize(stage.channels) && isSize(depth ?? 1) && divides(stage.channels * Number(depth ?? 1))
  if (kind === 'image') {
    const { centres, spreads, fills } = stage
    const { length } = Object(centres)
    return (
      divides(length) &&
      [centres, spreads, fills].every((list) => isListOf(list, isNumber) && list.length === length) &&
      !Object(spreads).includes(0)
    )
  }
  if (kind === 'scale')
    return isListOf(pictures, (each) => isRun(each) && isObject(each) && isNumber(each.low) && isNumber(each.high) && each.low < each.high)
  if (runs !== undefined && !isListOf(runs, (run) => isRun(run) && isSize(Object(run).columns ?? 1))) return false
  const positive = (value: unknown) => isNumber(value) && value >= 0
  const isKnown = kind === 'normalise' || (kind === 'normaliseRows' && isRun({ from: stage.from, size: stage.rows }))
  const isInput = (each: unknown): boolean =>
    typeof Object(each).name === 'string' && isNumber(Object(each).at) && Object(each).at in Object(mean)
  return (
    isKnown &&
    isListOf(stage.constants ?? [], isInput) &&
    positive(clip) &&
    positive(epsilon) &&
    isListOf(mean, isNumber) &&
    isListOf(variance, positive)
  )
}

function isActionStage(stage: unknown, size: number): stage is object {
  if (!isObject(stage)) return false
  const { kind, low, high, from, logStd } = stage
  if (kind === 'squash') return isListOf(logStd, isNumber) && logStd.length === 2
  const isBound = kind === 'clip' ? (value: unknown) => value === null || isNumber(value) : isNumber
  if (![low, high].every((bounds) => isListOf(bounds, isBound) && bounds.length === size)) return false
  return kind === 'clip' || (kind === 'rescale' && isListOf(from, isNumber) && from.length === 2 && from[0] !== from[1])
}

function isValueOffset(offset: unknown): boolean {
  const { mean, centre, gamma, length, clock, flags = [] } = Object(offset)
  const hasClock = clock === null || (isObject(clock) && [clock.index, clock.start, clock.tick].every(isNumber))
  const hasFlags = isListOf(flags, (flag) => isObject(flag) && [flag.index, flag.steps].every(isNumber))
  return hasClock && hasFlags && [mean, centre, gamma, length ?? 0].every(isNumber)
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null
}

function isListOf<T>(value: unknown, is: (each: unknown) => each is T): value is readonly T[]
function isListOf(value: unknown, is: (each: unknown) => boolean): value is readonly unknown[]
function isListOf(value: unknown, is: (each: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every(is)
}

function isNumber(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value)
}

function isSize(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1 && (value as number) <= MAX_VALUES
}

/**
 * Fits a trained policy to an observation that has gained, lost or renamed parts, such as a robot's sensors, or to another history. Every
 * input keeps its weights, its statistics and its stacked frames, and a new one begins with weights of zero, so the policy acts as before.
 * The result looks as if it had been trained on the new observation, and inherited.ts takes it from there.
 */

import { hasTrials } from '../../envs/contract/options/trials.ts'
import { normalisedSpans, openVectors, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../../envs/contract/types.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { describedVector } from '../../envs/rehearsal/fit/described.ts'
import { probeSpaces } from '../../envs/rehearsal/fit/spaces.ts'
import { UNBOUNDED } from '../../envs/wrappers/actions.ts'
import { criticOnlyParts } from '../../envs/wrappers/critic-only.ts'
import { type Moments, noMoments } from '../../envs/wrappers/moments.ts'
import { brightnesses } from '../../envs/wrappers/pictures.ts'
import { normalisersByWrapper, type WrapperUse, wrapVector } from '../../envs/wrappers/wrap.ts'
import type { Offsets, StatedSpaces } from '../../ports/files.ts'
import type { Architecture, InitialWeights } from '../../ports/tensors.ts'
import { GrapevineError } from '../../util/errors.ts'
import { hasTables } from '../networks/tables.ts'
import type { Task } from '../task.ts'
import { criticOnlyMarks, withMarks } from './critic-only.ts'
import { actionsIn, framesIn, mostFramesIn, suitedFrames, USUAL_FRAMES, unstackedSpace, withHistory, withStack } from './history.ts'
import { needsFrames } from './images.ts'
import { OF_OBSERVATIONS } from './inherited.ts'
import { withCriticParts } from './inherited-actor.ts'
import { type Labelled, type Rewired, rewired } from './inherited-layers.ts'
import { type MatchedParts, matchedParts } from './matched-parts.ts'
import { normalisationOf } from './normalisers.ts'
import { defaultImages, scaledLate, WRAPPERS } from './wrappers.ts'

const NORMALISER = 'normaliseObservations'

/** Stands for the last actions among the names of the parts. */
const ACTIONS = 'the action history'

/** The environment of the new run. */
interface Here {
  readonly inner: VectorEnvironment
  readonly spaces: StatedSpaces
  readonly survey: Task['survey']
}

/** An observation as one run reads it. `ids` has a name for each part, which is the same in both runs for a part that both have. */
interface Reading {
  readonly inner: VectorEnvironment
  readonly wrappers: readonly WrapperUse[]
  readonly ids: readonly string[]
  readonly offsets: Offsets
}

interface Fitted {
  readonly weights: InitialWeights
  /** Tells the user what was matched. */
  readonly note: string
}

/** Returns null if the parts and their history are those of training, or cannot be matched, as with tables and custom models. */
export function withPartsOf(weights: InitialWeights, run: Task): Fitted | null {
  const { architecture: source, environment } = weights
  if (!source || !environment?.spaces || source.network.own !== undefined) return null
  if (hasTables(source.network)) {
    const whole = withCriticParts(weights, run)
    return whole && { weights: whole, note: 'The actor keeps its inputs, and the critic gets its own parts back.' }
  }
  const { environment: id, environmentOptions: options, survey } = run
  if (sourceOf(id).kind === 'program' || hasTrials(options)) return null
  const here = { inner: describedVector(id, options), spaces: probeSpaces(id, options).spaces, survey }
  const matched = matchedParts(environment.spaces.observation, here.spaces.observation, here.inner.observationSpace)
  const marks = criticOnlyMarks(run)
  const [hid, hides] = [source.wrappers, marks].map((wrappers) => criticOnlyParts(wrappers).map(({ part }) => part))
  const isSame = matched?.isSame === true && String(hid) === String(hides)
  if (matched === null || (isSame && run.frameStack === undefined && run.actionHistory === undefined)) return null
  const byWrapper = normalisersByWrapper(source.wrappers, weights.normalisers)
  const [known] = byWrapper[source.wrappers.findIndex(isNormaliser)] ?? []
  const before = matched.trainedSpaces
    .map((observationSpace): Reading => {
      const inner = { ...here.inner, observationSpace }
      return { inner, wrappers: source.wrappers, ids: matched.trainedNames, offsets: environment.spaces!.offsets ?? [] }
    })
    .find((reading) => fits(reading, source.network.input, known))
  if (before === undefined) return null
  const after = withChosenHistory(
    isSame ? { ...before, offsets: here.spaces.offsets ?? [] } : readingHere(before, matched, here, run),
    source,
    run,
  )
  if (isSame && String(labelled(before).labels) === String(labelled(after).labels)) return null
  const layers = rewired(source.network, weights.tensors, labelled(before), labelled(after))
  const [old, all] = [normalisedInputs(before), normalisedInputs(after)]
  const wasScaled = (id: string) => old.some(({ part }) => part === id)
  const scalesAlike = after.ids.every((id) => !before.ids.includes(id) || wasScaled(id) === all.some(({ part }) => part === id))
  if (layers === null || !scalesAlike) return null
  const moments = known?.count ? movedMoments(known, old, all, here) : noMoments(0)
  const normalisers = after.wrappers.flatMap((wrapper) =>
    isNormaliser(wrapper) ? moments : (byWrapper[source.wrappers.indexOf(wrapper)] ?? []),
  )
  const architecture = { ...source, network: layers.network, wrappers: after.wrappers }
  // The note says how the parts differ, so no later message compares them again.
  const { observationRange: _, ...spaces } = environment.spaces
  const changed = !matched.isSame && {
    ofNewParts: layers.ofNewParts,
    environment: { ...environment, spaces: { ...spaces, observation: [] } },
  }
  return {
    weights: {
      ...weights,
      ...changed,
      architecture,
      tensors: layers.tensors,
      normalisers: weights.normalisers.length > 0 ? normalisers : [],
    },
    note: noteOf(matched, layers.resized, hid!, hides!),
  }
}

function isNormaliser({ id }: WrapperUse): boolean {
  return id === NORMALISER
}

/** The observation space after the first `count` wrappers. */
function spaceAfter({ inner, wrappers }: Pick<Reading, 'inner' | 'wrappers'>, count = wrappers.length): BoxSpace {
  return wrapVector(
    inner,
    wrappers.slice(0, count).filter(({ id }) => OF_OBSERVATIONS.includes(id)),
  ).observationSpace
}

/** Whether a rebuilt reading gives the network's `input`, and statistics of the size of those that are `known`. */
function fits(reading: Reading, input: readonly number[], known: Moments | undefined): boolean {
  try {
    return String(spaceAfter(reading).shape) === String(input) && (!known?.count || normalisedInputs(reading).length === known.mean.length)
  } catch (error) {
    if (error instanceof GrapevineError) return false
    throw error
  }
}

/** The wrappers of training, moved to the places that their parts have here, with those that the new parts need. */
function readingHere(before: Reading, { sources, names }: MatchedParts, { inner, spaces, survey }: Here, run: Task): Reading {
  const ids = sources.map((source, at) => before.ids[source] ?? `new ${names[at]}`)
  const moved = before.wrappers.flatMap((wrapper) => {
    if (wrapper.id === 'frameStack') return { id: wrapper.id, options: { frames: 1 } }
    if (wrapper.id === 'criticOnly' || wrapper.id === 'onlyPart') return []
    if (!['grid', 'openBounds', 'image'].includes(wrapper.id)) return wrapper
    const part = sources.indexOf(Number(wrapper.options.part ?? 0))
    return part < 0 ? [] : { ...wrapper, options: { ...wrapper.options, part } }
  })
  const images = defaultImages(run, { isTuned: run.isEntry === true }, inner).filter(({ options }) => sources[Number(options.part)]! < 0)
  const space = wrapVector(inner, [...images, ...moved.filter(({ id }) => id === 'image')]).observationSpace
  const [open, scaled] = [openVectors(space).map(({ from }) => from), new Set(normalisedInputs(before).map(({ part }) => part))]
  const trainedSpace = wrapVector(
    before.inner,
    before.wrappers.filter(({ id }) => id === 'image'),
  ).observationSpace
  // A normaliser that a part of training went without would change that part.
  const mayNormalise = scaled.size > 0 || openVectors(trainedSpace).length === 0
  const isNormalised = (from: number, part: number) =>
    sources[part]! >= 0 ? scaled.has(ids[part]!) : mayNormalise && (open.includes(from) || survey?.narrow?.some((one) => one.part === part))
  const normalised = spansOf(space).flatMap(({ kind, from }, part) => (kind === 'vector' && isNormalised(from, part) ? { from, part } : []))
  const opened = normalised.filter(({ from }) => !open.includes(from)).map(({ part }) => ({ id: 'openBounds', options: { part } }))
  const hadImages = spansOf(trainedSpace).some(({ kind }) => kind === 'picture')
  const has = (id: string) => moved.some((wrapper) => wrapper.id === id)
  const needs: Readonly<Record<string, boolean>> = {
    scalePictures: brightnesses(space).length > 0 && (has('scalePictures') || !hadImages),
    [NORMALISER]: normalised.length > 0 || (has(NORMALISER) && has('grid')),
  }
  const addedAs = (id: string) => (needs[id] && !has(id) ? WRAPPERS.filter((wrapper) => wrapper.id === id) : [])
  const kept = moved.filter(({ id }) => needs[id] ?? true)
  const isImage = ({ id }: WrapperUse) => id === 'image'
  const first = [...images, ...kept.filter(isImage), ...opened, ...addedAs('scalePictures'), ...addedAs(NORMALISER)]
  const unstacked = [...criticOnlyMarks(run), ...first, ...kept.filter((wrapper) => !isImage(wrapper))]
  // A part keeps its frames. A new one gets as many as the others have, or those of a first camera.
  const [trained, most] = [framesIn(before.wrappers, unstackedSpace(before.wrappers, before.inner)), mostFramesIn(before.wrappers)]
  const seen = unstackedSpace(unstacked, inner)
  const ofNew = suitedFrames(seen, most === 1 && !hadImages && needsFrames(seen, survey?.contents ?? []) ? USUAL_FRAMES : most, run, true)
  const frames = sources.map((source, at) => (seen.parts?.[at]?.isCriticOnly ? 1 : (trained[source] ?? ofNew[at]!)))
  return { inner, wrappers: withStack(unstacked, inner, frames, actionsIn(before.wrappers)), ids, offsets: spaces.offsets ?? [] }
}

/** Gives `reading` the history that the user chose for the run, with the wrappers in the order that the run will have. */
function withChosenHistory(reading: Reading, source: Architecture, run: Task): Reading {
  const marks = criticOnlyMarks(run)
  const stacked = withHistory(reading.wrappers, { ...run, source: { ...source, wrappers: reading.wrappers } }, reading.inner)
  const wrappers = withMarks(stacked, marks, reading.inner)
  const isLate = normalisationOf(run.algorithm, run.hyperparameters) === 'deferred'
  return { ...reading, wrappers: isLate ? scaledLate(wrappers) : wrappers }
}

interface Input {
  readonly part: string
  /** Names the part, the element and the age of its frame. */
  readonly label: string
  /** The element's index in the environment's own flat observation. */
  readonly element: number
}

/** The values of `space`, which is that of `reading` after some of its wrappers. */
function inputsOf({ inner, ids }: Reading, space: BoxSpace): Input[] {
  const raw = spansOf(inner.observationSpace)
  return spansOf(space).flatMap(({ size, shape }, i) => {
    // The last actions are no part of the environment's observation.
    const [id, { from, size: single }] = [ids[i] ?? ACTIONS, raw[i] ?? { from: -size, size: size / (space.parts![i]!.frames ?? 1) }]
    const [frames, stacked] = [size / single, shape.at(-1)!]
    const depth = stacked / frames
    return Array.from({ length: size }, (_, at) => {
      const [index, age] = [Math.floor(at / stacked) * depth + (at % depth), frames - 1 - Math.floor((at % stacked) / depth)]
      return { part: id, label: `${id} ${index} ${age}`, element: from + index }
    })
  })
}

function labelled(reading: Reading): Labelled {
  const space = spaceAfter(reading)
  return { space, ids: [...reading.ids, ACTIONS], labels: inputsOf(reading, space).map(({ label }) => label) }
}

/** The inputs of which the observation normaliser keeps statistics, in its order, with what is subtracted from each beforehand. */
function normalisedInputs(reading: Reading): (Input & { readonly offset: number })[] {
  const at = reading.wrappers.findIndex(isNormaliser)
  if (at < 0) return []
  const space = spaceAfter(reading, at)
  const [inputs, offsets] = [inputsOf(reading, space), new Map(reading.offsets)]
  const covered = normalisedSpans(space).flatMap(({ from, size }) => inputs.slice(from, from + size))
  return covered.map((input) => ({ ...input, offset: offsets.get(input.element) ?? 0 }))
}

/**
 * Moves the statistics to the places of their inputs. All inputs share one count, so a new one would take as many steps as the policy has
 * had to settle. It therefore begins as if it had been uniform in the range that the rehearsal has seen, or else in its declared bounds.
 */
function movedMoments(known: Moments, old: ReturnType<typeof normalisedInputs>, all: typeof old, { inner, survey }: Here): Moments {
  const places = new Map(old.map(({ label }, at) => [label, at]))
  const seen = new Map(survey?.ranges?.map(([element, ...range]) => [element, range]))
  const { mean, m2 } = noMoments(all.length)
  for (const [i, { label, element, offset }] of all.entries()) {
    // An added frame takes the statistics of the newest one.
    const at = places.get(label) ?? places.get(label.replace(/\d+$/, '0'))
    const declared = [inner.observationSpace.low[element]!, inner.observationSpace.high[element]!] as const
    const [low, high] = seen.get(element) ?? (declared[1] - declared[0] < UNBOUNDED ? declared : [-1, 1])
    mean[i] = at === undefined ? (low + high) / 2 : known.mean[at]! + old[at]!.offset - offset
    m2[i] = at === undefined ? (known.count * (high - low) * (high - low)) / 12 : known.m2[at]!
  }
  return { count: known.count, mean, m2 }
}

/** `hid` and `hides` are the indices of the critics' own parts in training and here. */
function noteOf({ names, trainedNames, sources }: MatchedParts, resized: Rewired['resized'], hid: number[], hides: number[]): string {
  const clauses = [
    ...sources.flatMap((source, at) => {
      if (source < 0 || hid.includes(source) === hides.includes(at)) return []
      return hides.includes(at)
        ? `only the critic reads ${names[at]} now, so the policy may act differently`
        : `the actor reads ${names[at]} now, beginning with weights of zero`
    }),
    ...names.flatMap((name, at) => {
      const before = trainedNames[sources[at]!]
      return before === undefined
        ? `${name} is new, and begins with weights of zero`
        : before === name
          ? []
          : `${name} takes the weights of ${before}`
    }),
    ...trainedNames.flatMap((name, at) =>
      sources.includes(at) ? [] : `${name} is gone, so the ${hid.includes(at) ? 'critic must adapt' : 'policy may act differently'}`,
    ),
    ...resized.map(({ id, hasGrown }) =>
      hasGrown ? `${id} gains frames, which begin with weights of zero` : `${id} loses frames, so the policy may act differently`,
    ),
  ]
  return `The parts of the observation are matched by name: ${clauses.join('; ') || 'only their order has changed'}.`
}

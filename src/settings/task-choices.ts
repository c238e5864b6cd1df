/**
 * Reads the `--set` values for a task's wrappers and network. On the command line they are all text:
 *
 *   wrappers=normaliseObservations,frameStack:frames=4    innermost first, or none
 *   frameStack=4                                          the number of stacked observations; or camera:4,joints:8 for some parts
 *   actionHistory=8                                       the number of its last actions that the policy sees
 *   layers=128,128                                        the units of the dense layers, or none
 *   criticLayers=256,256                                  the critic's layers; it then shares none with the actor
 *   criticOnly=state,map                                  the keys of the observation that only the critics read, or none
 *   normalize=true                                        normalise observations and rewards; or VecNormalize's arguments
 *   convolutions=16x8/4,32x4/2,256                        filters x kernel / stride, then dense layers
 *   memory=64                                             the units of a GRU after those layers
 *   activation=relu                                       the activation of the dense layers
 *   observationLayout=table                               how a Box with several axes is read: table, grid, image or flat
 *   logStdInit=-1                                         the initial log standard deviation of continuous actions
 *
 * In a settings file they may also be lists, including those that `grapevine start --dry-run` prints: wrappers as { id, options }, and
 * layers as { kind, ... }. `network` may be the whole printed network.
 */

import * as z from 'zod'
import { wrapperIds } from '../envs/wrappers/wrap.ts'
import { USUAL_FRAMES } from '../learn/defaults/history.ts'
import { OBSERVATION_LAYOUTS } from '../learn/defaults/shapes.ts'
import type { TaskChoices } from '../learn/task.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import type { Activation, LayerSpec, NetworkSpec } from '../ports/model.ts'
import { assignedName } from '../util/advice.ts'
import { parsedJson } from '../util/json.ts'
import { networkSchema } from '../wire/manifest.ts'
import { type Assigned, assignedBetween, wholeAssignment } from './assignments.ts'
import { type Faults, hint } from './faults.ts'
import { LOG_STD_INIT_RANGE, MAX_FRAME_STACK, MAX_MEMORY_UNITS } from './limits.ts'
import { readEnvWrappers } from './sb3/env-wrappers.ts'
import { membersOf } from './sb3/policy-kwargs.ts'
import { asNumber, shown } from './values.ts'

const NONE = 'none'

const wrapperList = z.array(z.strictObject({ id: z.string(), options: z.record(z.string(), z.unknown()).default({}) }))

const namedFrames = z.array(z.tuple([z.string().min(1), z.int().min(1).max(MAX_FRAME_STACK)])).min(1)

export function taskChoices(assigned: Assigned, faults: Faults): TaskChoices {
  const actionHistory = wholeAssignment('actionHistory', assigned, 0, MAX_FRAME_STACK, faults)
  const memory = wholeAssignment('memory', assigned, 1, MAX_MEMORY_UNITS, faults)
  const read = <T>(name: string, of: (value: HyperValue) => T | null, like: string): T | undefined => {
    const value = assigned[name]
    if (value === undefined) return undefined
    const result = of(value)
    if (result === null) faults.add('usage', `${assignedName(name)} must be written like ${like}, not ${shown(value)}`)
    return result ?? undefined
  }
  const frameStack =
    typeof assigned.frameStack === 'string'
      ? read('frameStack', readFrames, `4, or "camera:4,joints:8" for some parts of the observation, with 1 to ${MAX_FRAME_STACK} frames`)
      : wholeAssignment('frameStack', assigned, 1, MAX_FRAME_STACK, faults)
  const wrappers = read('wrappers', readWrappers, '"normaliseObservations,frameStack:frames=4", or none')
  const layers = read('layers', readLayers, '"128,128", or none')
  const criticLayers = read('criticLayers', readLayers, '"256,256", or none')
  const criticOnly = read('criticOnly', readKeys, '"state" or "state,robot.mass", or none')
  const normalisers = read(
    'normalize',
    readNormalize,
    'true, false or "dict(norm_obs=True, norm_reward=False)", which also takes clip_obs, clip_reward and epsilon',
  )
  const convolutions = read('convolutions', readConvolutions, '"16x8/4,32x4/2,256" (filters x kernel / stride, then dense layers)')
  const network = read('network', readNetwork, 'the network that grapevine start --dry-run prints, in a settings file')
  const activation = read('activation', readActivation, 'tanh, relu or silu')
  const observationLayout = read(
    'observationLayout',
    (value) => OBSERVATION_LAYOUTS.find((name) => name === value) ?? null,
    'table, grid, image or flat',
  )
  const logStdInit = assignedBetween('logStdInit', assigned, ...LOG_STD_INIT_RANGE, faults)
  const { wrappers: innerWrappers = [] } = readEnvWrappers(assigned.env_wrapper ?? null)
  const unknown = wrappers?.filter(({ id }) => !wrapperIds().includes(id)) ?? []
  for (const { id } of unknown)
    faults.add('usage', `${assignedName('wrappers')} names no wrapper known here: "${id}"; ${hint(id, wrapperIds())}`)
  return {
    ...(wrappers === undefined || unknown.length > 0 ? {} : { wrappers }),
    ...(innerWrappers.length > 0 && { innerWrappers }),
    ...(frameStack === undefined ? {} : { frameStack }),
    ...(actionHistory === undefined ? {} : { actionHistory }),
    ...(layers === undefined ? {} : { layers }),
    ...(convolutions === undefined ? {} : { convolutions }),
    ...(criticLayers && { criticLayers }),
    ...(criticOnly && { criticOnly }),
    ...(normalisers && { normalisers }),
    ...((assigned.policy === 'MlpPolicy' || assigned.policy === 'CnnPolicy') && { convolves: assigned.policy === 'CnnPolicy' }),
    ...(memory === undefined ? {} : { memory }),
    ...(network === undefined ? {} : { network }),
    ...(activation === undefined ? {} : { activation }),
    ...(observationLayout && { observationLayout }),
    ...(logStdInit === undefined ? {} : { logStdInit }),
  }
}

/** Parses a list from a settings file, which arrives as JSON. Returns null if `value` is not a list. */
function listIn(value: HyperValue): readonly unknown[] | null {
  const parsed = structureIn(value)
  return Array.isArray(parsed) ? parsed : null
}

function structureIn(value: HyperValue): unknown {
  if (typeof value !== 'string' || !/^\s*[[{]/.test(value)) return null
  return parsedJson(value) ?? null
}

/** Splits a comma-separated text. "none" gives an empty list. */
function wordsOf(value: HyperValue): readonly string[] {
  const text = String(value).trim()
  return text === NONE ? [] : text.split(',').map((word) => word.trim())
}

function readWrappers(value: HyperValue): TaskChoices['wrappers'] | null {
  const list = listIn(value)
  const uses = list ?? wordsOf(value).map(readWrapper)
  return wrapperList.safeParse(uses.map((use) => (typeof use === 'string' ? readWrapper(use) : use))).data ?? null
}

/** Reads one wrapper, such as `frameStack:frames=4`. */
function readWrapper(word: string): { readonly id: string; readonly options: object } | null {
  const [id = '', ...given] = word.split(':')
  const options = given.map((option) => option.split('='))
  if (id === '' || options.some((pair) => pair.length !== 2 || !Number.isFinite(asNumber(pair[1])))) return null
  return { id, options: Object.fromEntries(options.map(([name, number]) => [name, asNumber(number)])) }
}

/** Reads the frames of named parts from a map, or from a list such as `camera,joints:8`. */
function readFrames(value: HyperValue): Readonly<Record<string, number>> | null {
  const map = listIn(value) ? null : structureIn(value)
  const pairs = map
    ? Object.entries(map)
    : (listIn(value) ?? wordsOf(value)).map((word) => {
        const [name = '', frames = USUAL_FRAMES] = String(word).split(/:(?=[^:]*$)/)
        return [name, asNumber(frames)]
      })
  const { data } = namedFrames.safeParse(pairs)
  return data ? Object.fromEntries(data) : null
}

/** The parts of a Tuple have numbers as keys. */
function readKeys(value: HyperValue): readonly string[] | null {
  const keys = value === null ? [] : typeof value === 'boolean' ? [value] : (listIn(value) ?? wordsOf(value))
  return keys.every((key) => (typeof key === 'string' && key !== '') || Number.isSafeInteger(key)) ? keys.map(String) : null
}

function readLayers(value: HyperValue): readonly number[] | null {
  const units = (listIn(value) ?? wordsOf(value)).map(asNumber)
  return units.every((number) => Number.isSafeInteger(number) && number >= 1) ? units : null
}

function readConvolutions(value: HyperValue): readonly LayerSpec[] | null {
  const layers = (listIn(value) ?? wordsOf(value)).map((layer) => (typeof layer === 'object' ? layer : readConvolution(String(layer))))
  const read = networkSchema.shape.torso.safeParse(layers)
  return read.success && read.data.length > 0 ? read.data : null
}

/** Reads one layer: a convolution such as `32x4/2`, or a dense layer such as `256`. */
function readConvolution(word: string): LayerSpec | null {
  const [, filters, kernel, stride = '1'] = /^(\d+)x(\d+)(?:\/(\d+))?$/.exec(word) ?? []
  if (filters !== undefined)
    return { kind: 'conv', filters: Number(filters), kernel: Number(kernel), stride: Number(stride), activation: 'relu' }
  return /^\d+$/.test(word) ? { kind: 'dense', units: Number(word), activation: 'relu' } : null
}

/** Reads an activation's name. PyTorch's names, such as `nn.ReLU`, are accepted too. */
export function readActivation(value: HyperValue): Activation | null {
  const name = String(value).split('.').at(-1)!.toLowerCase()
  return (['tanh', 'relu', 'silu'] as const).find((known) => known === name) ?? null
}

const positive = z.number().positive()
const vecNormalize = z
  .strictObject({ norm_obs: z.boolean(), norm_reward: z.boolean(), clip_obs: positive, clip_reward: positive, epsilon: positive })
  .partial()

function readNormalize(value: HyperValue): TaskChoices['normalisers'] | null {
  const { data } = vecNormalize.safeParse(typeof value === 'string' ? membersOf(value) : { norm_obs: value, norm_reward: value })
  if (data === undefined) return null
  const { norm_obs = true, norm_reward = true, epsilon } = data
  const options = (clip: number | undefined) => ({ ...(clip && { clip }), ...(epsilon && { epsilon }) })
  return {
    normaliseObservations: norm_obs ? options(data.clip_obs) : null,
    normaliseRewards: norm_reward ? options(data.clip_reward) : null,
  }
}

function readNetwork(value: HyperValue): NetworkSpec | null {
  return networkSchema.safeParse(structureIn(value)).data ?? null
}

/**
 * Gets the description of a Python environment (form.ts) from a new Python process with a deadline. The caller blocks, because the spaces
 * must be known when an environment is created. Each task is described once per set of options, and threads that start later inherit the
 * result.
 */

import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { USE, useOf, withIndex, withRole } from '../../contract/options/indexed.ts'
import { isTooManyRows, maxRowsIn, requireRoom, requireSequence, withoutMaxRows } from '../../contract/options/max-rows.ts'
import { PARTS_LEFT_OUT } from '../../contract/options/order.ts'
import { mayProbe } from '../../host/grants.ts'
import { declaredSingle } from '../../host/life/single.ts'
import { claimIndex, releaseIndex } from '../../host/life/threads.ts'
import { noteOutputs } from '../../identity/files/listing.ts'
import { type PythonTask, wordsOf } from '../../identity/python-names.ts'
import { withCopiesFolder } from '../file-copies.ts'
import { askPython } from '../life/describing.ts'
import { type Description, readDescription } from './form.ts'
import type { BridgeOptions } from './options.ts'

/** The key under which descriptions are cached. A new thread inherits those that are known when it starts. */
const SHARED = 'grapevine: described tasks'

/**
 * Replaces this thread's cached descriptions with those of its parent thread, which may have cached more descriptions since it started this
 * thread.
 */
export function inheritDescriptions(descriptions: Readonly<Record<string, Description>>): void {
  setEnvironmentData(SHARED, descriptions)
  noteOutputs(Object.values(descriptions).flatMap(({ outputs = [] }) => outputs))
}

export function knownDescriptions(): Readonly<Record<string, Description>> {
  return (getEnvironmentData(SHARED) ?? {}) as Readonly<Record<string, Description>>
}

function keyOf(task: PythonTask, { python, arguments: given }: BridgeOptions): string {
  // Sort the arguments, because a run's stored settings list them in another order than the user did. A cache miss would start Python and
  // create a further instance.
  return JSON.stringify([python, task, Object.entries(given).sort(([a], [b]) => (a < b ? -1 : 1))])
}

let isTiming = false

/**
 * Call this in a thread that is about to train. From then on, describing a task also times a few steps if `mayProbe`, and a cached
 * description without times is renewed. Returns the previous setting.
 */
export function timeDescribedTasks(isOn = true): boolean {
  const before = isTiming
  isTiming = isOn
  return before
}

/** Whether the task's description is already cached. */
export function isDescribed(task: PythonTask, options: BridgeOptions): boolean {
  return keyOf(task, options) in knownDescriptions()
}

/**
 * Describes a task, from the cache if possible. `id` is the user's name for the task, for messages. Throws `python_missing`,
 * `python_package_missing`, `unknown_environment`, `unsupported_space`, `option` or `environment_failed`.
 */
export function describe(task: PythonTask, options: BridgeOptions, id = wordsOf(task)): Description {
  const key = keyOf(task, options)
  const found = knownDescriptions()[key]
  const timed = isTiming && mayProbe()
  if (found !== undefined && (!timed || found.times !== undefined)) return found
  const use = withCopiesFolder(useOf({ ...options.arguments, [USE]: undefined }))
  const index = claimIndex()
  const request = { arguments: withIndex(withRole(options.arguments, use), index), use, single: declaredSingle() }
  let answer: ReturnType<typeof askPython>
  try {
    answer = askPython({ id, task, options, request, timed })
  } finally {
    releaseIndex(index)
  }
  const description = { ...readDescription(id, answer.description), ...(timed && { times: answer.times ?? null }) }
  noteOutputs(description.outputs ?? [])
  setEnvironmentData(SHARED, { ...knownDescriptions(), [key]: description })
  return description
}

/**
 * Like `describe`, but the options may have `maxRows`, the padded length of Sequence observations. That option changes only the padding, so
 * the description without the option, which is usually cached, is resized.
 */
export function describePadded(task: PythonTask, options: BridgeOptions): Description {
  const maxRows = maxRowsIn(options.arguments)
  if (maxRows === undefined) return describe(task, options)
  let found: Description
  try {
    found = describe(task, { ...options, arguments: withoutMaxRows(options.arguments) as BridgeOptions['arguments'] })
  } catch (error) {
    if (isTooManyRows(error)) return describe(task, options)
    throw error
  }
  const { observation } = found
  if (!(PARTS_LEFT_OUT in options.arguments)) requireSequence(wordsOf(task), maxRows, observation)
  requireRoom(
    maxRows,
    observation.parts.reduce((sum, { isSequence, axes }) => sum + (isSequence ? axes![1]! : 0), 0),
  )
  const parts = observation.parts.map((part) =>
    part.isSequence ? { ...part, shape: [maxRows * part.axes![1]!], axes: [maxRows, part.axes![1]!] } : part,
  )
  return { ...found, observation: { ...observation, parts } }
}

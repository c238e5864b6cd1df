/**
 * Declares the task of an agent: the observation and action spaces of a program that runs its own environment loop. The program's thread
 * declares the task, and threads started afterwards look it up by its module name.
 */

import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { sha256Hex } from '../../../util/sha256.ts'
import type { DeclaredSpace } from '../../contract/declared.ts'
import { hasSequence, isTooManyRows, MAX_ROWS, MAX_ROWS_OPTION, maxRowsIn } from '../../contract/options/max-rows.ts'
import { moduleVersion } from '../../identity/module-version.ts'
import { programId } from '../../identity/source.ts'
import { type ActionForm, actionForm } from '../../javascript/adapting/acting.ts'
import { type ObservationForm, observationForm } from '../../javascript/adapting/observing.ts'
import { registerModule } from '../register.ts'
import { AgentVector, notPlayable } from './agent-vector.ts'
import { type Line, WORDS } from './channel.ts'
import { Episodes } from './episodes.ts'

/** An agent's observation and action spaces. */
export interface AgentSpaces<Observed extends DeclaredSpace = DeclaredSpace, Acted extends DeclaredSpace = DeclaredSpace> {
  readonly observationSpace: Observed
  readonly actionSpace: Acted
  /** The environment name in the run (default: agent-v0). Peers can train together if the name and the spaces are the same. */
  readonly name?: string
  /** Whether `act` accepts an action mask (default: false). */
  readonly masked?: boolean
  /**
   * The largest number of rows in each sequence of an observation. It is required if the observation space has a sequence, because
   * Grapevine cannot step an agent's environment before training to measure this number.
   */
  readonly maxRows?: number
}

export interface AgentTask {
  readonly id: string
  readonly module: OwnModule
  /** The episodes of all agents of this task in this thread. */
  readonly episodes: Episodes
  readonly masked: boolean
  /** Converts the program's observations to flat rows. */
  readonly seen: ObservationForm
  /** Converts the policy's actions to the program's form, and reads action masks. */
  readonly acted: ActionForm
}

/** The part of a task that is passed to other threads. */
interface Declared {
  readonly id: string
  readonly spaces: Pick<AgentSpaces, 'observationSpace' | 'actionSpace' | 'maxRows'>
  readonly line: Line
}

/** The tasks that this thread has declared, by module name. */
const declared = new Map<string, AgentTask>()
let count = 0

/**
 * Declares a task for this thread and for the threads that it starts later. `file` is the file that the spaces were read from; a program
 * that passes them directly omits `file`. Throws `space` or `environment_module`.
 */
export function declareAgent(agent: AgentSpaces, file = `agent-${count++}.json`): AgentTask {
  const { observationSpace, actionSpace, masked = false, maxRows } = agent
  const spaces = { observationSpace, actionSpace, ...(maxRows !== undefined && { maxRows }) }
  const [seen, acted] = [observedForm(spaces), actionForm(actionSpace)]
  const line = { name: file, words: new Int32Array(new SharedArrayBuffer(WORDS * Int32Array.BYTES_PER_ELEMENT)) }
  const { id, version } = identify(agent)
  const module = { file, version, masked }
  const task = { id, module, episodes: new Episodes(line), masked, seen, acted }
  declared.set(file, task)
  setEnvironmentData(file, { id, spaces, line } satisfies Declared as never)
  registerAgent(module)
  return task
}

/**
 * Returns the conversion of observations to flat rows. An observation with more than `maxRows` rows throws `observation`, which fails only
 * that agent's call, because the run does not depend on any single agent.
 */
function observedForm({ observationSpace, maxRows }: Declared['spaces']): ObservationForm {
  const { space, row } = observationForm(observationSpace, maxRowsIn({ [MAX_ROWS_OPTION]: maxRows }))
  if (hasSequence(space) !== (maxRows !== undefined)) {
    const message = `Agents state "${MAX_ROWS}" beside their spaces if, and only if, observationSpace has a sequence; give the most rows that it can have, or leave it out.`
    throw new GrapevineError('space', 'local', message)
  }
  return {
    space,
    row(observation) {
      try {
        return row(observation)
      } catch (error) {
        if (!isTooManyRows(error)) throw error
        throw new GrapevineError('observation', 'local', `${error.data.what}; raise "${MAX_ROWS}" beside the agents' spaces.`, error.data)
      }
    },
  }
}

/** The environment id and version, on which peers must agree to train together. */
function identify({ observationSpace, actionSpace, name = 'agent-v0', masked = false, maxRows }: AgentSpaces) {
  const told = JSON.stringify({ observationSpace, actionSpace, ...(maxRows && { maxRows }), ...(masked ? { masked } : {}) }, plain)
  return { id: programId(String(name)), version: moduleVersion(sha256Hex(new TextEncoder().encode(told)), []) }
}

/** Whether `agent` has the same name, spaces and mask setting as the task. */
export function isTaskOf({ id, module }: AgentTask, agent: AgentSpaces): boolean {
  const own = identify(agent)
  return own.id === id && own.version === module.version
}

/** The task that this thread declared under the module name `file`, if any. */
export function declaredAgent(file: string): AgentTask | undefined {
  return declared.get(file)
}

/** The channel between agents and learner for the task with the module name `file`. Works in any thread that has inherited the task. */
export function lineOf(file: string): Line {
  return (getEnvironmentData(file) as unknown as Declared).line
}

/**
 * Registers a declared task as an environment in this thread. Only a thread other than the declaring thread can train on that environment.
 */
export function registerAgent({ file, version, masked = false }: OwnModule): string {
  const { id, spaces, line } = getEnvironmentData(file) as unknown as Declared
  const source = declared.has(file) ? null : line
  const refuse = () => {
    throw notPlayable()
  }
  const make = () => ({ ...spaces, reset: refuse, step: refuse })
  const [{ space: seen }, { space: acted }] = [observedForm(spaces), actionForm(spaces.actionSpace)]
  const makeVector = (rows: number) => new AgentVector(rows, seen, acted, masked, source)
  return registerModule(file, { id, make, makeVector }, version, masked)
}

/** Reads a JSON file of AgentSpaces that was given with `--env`, and declares its task. Throws `environment_module`. */
export async function readAgentFile(path: string): Promise<AgentTask> {
  const file = resolve(path)
  try {
    const text = new TextDecoder().decode(await readFile(file))
    // Python writes an infinite bound as `Infinity`, which is not valid JSON.
    const agent: unknown = JSON.parse(text.replace(/(?<=[:,[]\s*-?)Infinity\b/g, '1e999'))
    return declareAgent(Object(agent) as AgentSpaces, file)
  } catch (error) {
    const message = `The file ${path} cannot serve as the spaces of an agent: ${messageOf(error).replace(/\.$/, '')}; write them like ${EXAMPLE}.`
    throw new GrapevineError('environment_module', 'local', message, { file })
  }
}

const EXAMPLE = '{"observationSpace": {"kind": "box", "shape": [2], "low": -1, "high": 1}, "actionSpace": {"kind": "discrete", "n": 3}}'

/** A JSON replacer for bounds, which may be typed arrays and may be infinite. */
function plain(_: string, value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return Array.from(value as unknown as ArrayLike<number>, String)
  return typeof value === 'number' ? String(value) : value
}

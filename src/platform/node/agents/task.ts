/**
 * The task of an agent: what a program that steps itself sees and does. The program's thread declares it, and threads that are started from then on know
 * it by the name of its module.
 */
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { type Line, WORDS } from '../../../envs/agents/channel.ts'
import { DrivenVector, notPlayable } from '../../../envs/agents/driven-vector.ts'
import { type ActionForm, actionForm } from '../../../envs/module/acting.ts'
import type { DeclaredSpace } from '../../../envs/module/declared.ts'
import { registerModule } from '../../../envs/module/module.ts'
import { type ObservationForm, observationForm } from '../../../envs/module/observing.ts'
import { moduleVersion } from '../../../envs/module/version.ts'
import { programId } from '../../../envs/source.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { sha256Hex } from '../../../util/sha256.ts'
import { Episodes } from './episodes.ts'

/** What an agent sees and does. */
export interface AgentSpaces<Observed extends DeclaredSpace = DeclaredSpace, Acted extends DeclaredSpace = DeclaredSpace> {
  readonly observationSpace: Observed
  readonly actionSpace: Acted
  /** What the task is called in the run: agent-v0. Peers learn together where name and spaces are the same. */
  readonly name?: string
  /** Whether `act` may be told which choices are allowed (false). */
  readonly masked?: boolean
}

export interface AgentTask {
  readonly id: string
  readonly module: OwnModule
  /** Of all agents that act in it here. */
  readonly episodes: Episodes
  readonly masked: boolean
  readonly seen: ObservationForm
  readonly acted: ActionForm
}

/** What other threads are told. */
interface Declared {
  readonly id: string
  readonly spaces: Pick<AgentSpaces, 'observationSpace' | 'actionSpace'>
  readonly line: Line
}

/** Of this thread, by their modules' names. */
const declared = new Map<string, AgentTask>()
let count = 0

/** `file`: where the spaces were written; a program's own need none. Throws `space` and `environment_module`. */
export function declareAgent(agent: AgentSpaces, file = `agent-${count++}.json`): AgentTask {
  const { observationSpace, actionSpace, masked = false } = agent
  const spaces = { observationSpace, actionSpace }
  const [seen, acted] = [observationForm(observationSpace), actionForm(actionSpace)]
  const line = { name: file, words: new Int32Array(new SharedArrayBuffer(WORDS * Int32Array.BYTES_PER_ELEMENT)) }
  const { id, version } = identify(agent)
  const module = { file, version, masked }
  const task = { id, module, episodes: new Episodes(line), masked, seen, acted }
  declared.set(file, task)
  setEnvironmentData(file, { id, spaces, line } satisfies Declared as never)
  registerAgent(module)
  return task
}

/** What peers that learn together have in common. */
function identify({ observationSpace, actionSpace, name = 'agent-v0', masked = false }: AgentSpaces) {
  const told = JSON.stringify({ observationSpace, actionSpace, ...(masked ? { masked } : {}) }, plain)
  return { id: programId(String(name)), version: moduleVersion(sha256Hex(new TextEncoder().encode(told)), []) }
}

/** Whether an agent of these spaces can act in the task. */
export function isTaskOf({ id, module }: AgentTask, agent: AgentSpaces): boolean {
  const own = identify(agent)
  return own.id === id && own.version === module.version
}

/** What this thread declared under the module's name. */
export function declaredAgent(file: string): AgentTask | undefined {
  return declared.get(file)
}

/** In any thread, by the name of the task's module. */
export function lineOf(file: string): Line {
  return (getEnvironmentData(file) as unknown as Declared).line
}

/** Makes a declared task known in this thread. It can be learned in by threads that did not declare it. */
export function registerAgent({ file, version, masked = false }: OwnModule): string {
  const { id, spaces, line } = getEnvironmentData(file) as unknown as Declared
  const source = declared.has(file) ? null : line
  const refuse = () => {
    throw notPlayable()
  }
  const make = () => ({ ...spaces, reset: refuse, step: refuse })
  const [{ space: seen }, { space: acted }] = [observationForm(spaces.observationSpace), actionForm(spaces.actionSpace)]
  const makeVector = (rows: number) => new DrivenVector(rows, seen, acted, masked, source)
  return registerModule(file, { id, make, makeVector }, version, masked)
}

/** Reads what a person wrote for `--env`: AgentSpaces as JSON. Throws `environment_module`. */
export async function readAgentFile(path: string): Promise<AgentTask> {
  const file = resolve(path)
  try {
    const text = new TextDecoder().decode(await readFile(file))
    // Python writes bounds that are none so, which is no JSON.
    const agent: unknown = JSON.parse(text.replace(/(?<=[:,[]\s*-?)Infinity\b/g, '1e999'))
    return declareAgent(Object(agent) as AgentSpaces, file)
  } catch (error) {
    const message = `The file ${path} cannot serve as the spaces of an agent: ${messageOf(error).replace(/\.$/, '')}; write them like ${EXAMPLE}.`
    throw new GrapevineError('environment_module', 'local', message, { file })
  }
}

const EXAMPLE = '{"observationSpace": {"kind": "box", "shape": [2], "low": -1, "high": 1}, "actionSpace": {"kind": "discrete", "n": 3}}'

/** Bounds may be typed arrays, and infinite. */
function plain(_: string, value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return Array.from(value as unknown as ArrayLike<number>, String)
  return typeof value === 'number' ? String(value) : value
}

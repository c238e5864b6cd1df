/**
 * Tasks in Python by name. A bare id of Gymnasium's is known wherever Python has it. Every other task is one that a person named at this machine
 * (a file, a module, an id of an unusual form): `nameTask` notes what the words of `--env` mean in this thread, and a manifest has an id of the strict
 * form and a version for it, which are compared and never reach Python.
 */
import { basename, isAbsolute } from 'node:path'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { gymnasiumId, markCustom, sourceOf } from '../../source.ts'

/** What Python is told to make environments of. */
export type PythonTask = { readonly id: string } | { readonly module: string; readonly id: string } | { readonly file: string }

/** Of a bare id of Gymnasium's, in every manifest. */
export const GYMNASIUM_VERSION = '1'

const named = new Map<string, { readonly task: PythonTask; readonly version: string }>()

/** What the words of `--env` name in Python; null: nothing that could be there. Files are absolute paths. */
export function readTask(words: string): PythonTask | null {
  if (isAbsolute(words) && words.endsWith('.py')) return { file: words }
  const [, module, id] = /^gym:(?:([A-Za-z_][\w.]*):)?([\w./-]+)$/.exec(words) ?? []
  if (id === undefined) return null
  return module === undefined ? { id } : { module, id }
}

/** The words of `--env`, but for the folder of a file. */
export function wordsOf(task: PythonTask): string {
  if ('file' in task) return `./${basename(task.file)}`
  return 'module' in task ? `gym:${task.module}:${task.id}` : `gym:${task.id}`
}

/** From now on this thread knows the task of `module`, whose `file` has the words of `--env`. Returns its id. */
export function nameTask({ file, version }: OwnModule): string {
  const task = readTask(file)!
  const id = manifestId(task)
  named.set(id, { task, version })
  markCustom(id, 'file' in task)
  return id
}

/** The task of an id, and its version; null where the id is none that a manifest may have. */
export function taskOf(id: string): { readonly task: PythonTask; readonly version: string } | null {
  const known = gymnasiumId(id)
  return named.get(id) ?? (known === null ? null : { task: { id: known }, version: GYMNASIUM_VERSION })
}

/** Whether the task of an id, of this version, has to be named by each who takes part. */
export function isOwnTask(id: string, version: string): boolean {
  return sourceOf(id).inPython && version !== GYMNASIUM_VERSION
}

/** The version of somebody's own task: how it is named, and what tells it from another state of itself. */
export function versionOf(task: PythonTask, release: string): string {
  return `${wordsOf(task)} ${release}`
}

/** How the creator of a run named its own task; only for a person to read, who may not have it. */
export function wordsOfVersion(version: string): string {
  const [words = ''] = version.split(' ')
  return /^(?:\.\/[\w.-]+\.py|gym:[\w./:-]+)$/.test(words) ? words : 'TASK'
}

/** "/home/me/task.py" is gym:task-v0; an id that Gymnasium alone allows gets the strict form. */
function manifestId(task: PythonTask): string {
  const name = 'file' in task ? basename(task.file, '.py') : task.id
  const plain = name.replace(/[^A-Za-z0-9/_-]/g, '-')
  return `gym:${plain}${/-v\d+$/.test(plain) ? '' : '-v0'}`
}

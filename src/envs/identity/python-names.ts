/**
 * The names of Python environments (tasks). A plain Gymnasium id works wherever Python has it. Any other task (a file, a module, an
 * unusually formed id) must be named by the local user: `nameTask` records what the value of `--env` means in this thread. A run's manifest
 * (the settings that all its peers share) holds a sanitised id and a version for such a task, which are only compared and never passed to
 * Python.
 */
import { basename, isAbsolute } from 'node:path'
import type { OwnModule } from '../../ports/learner-settings.ts'
import { gymnasiumId, markCustom, sourceOf } from './source.ts'

/** What Python creates environments from: a registered id, a module and an id, or a file. */
export type PythonTask = { readonly id: string } | { readonly module: string; readonly id: string } | { readonly file: string }

/** The version that every manifest states for a plain Gymnasium id. */
export const GYMNASIUM_VERSION = '1'

const named = new Map<string, { readonly task: PythonTask; readonly version: string }>()

/** Parses the value of `--env` as a Python task, or returns null if it is malformed. A file must be given as an absolute path. */
export function readTask(words: string): PythonTask | null {
  if (isAbsolute(words) && words.endsWith('.py')) return { file: words }
  const [, module, id] = /^gym:(?:([A-Za-z_][\w.]*):)?([\w./-]+)$/.exec(words) ?? []
  if (id === undefined) return null
  return module === undefined ? { id } : { module, id }
}

/** The task as a value of `--env`, without the folder of a file. */
export function wordsOf(task: PythonTask): string {
  if ('file' in task) return `./${basename(task.file)}`
  return 'module' in task ? `gym:${task.module}:${task.id}` : `gym:${task.id}`
}

/** Registers a Python environment (a task) in this thread, and returns its id for a run's manifest. `file` holds the value of `--env`. */
export function nameTask({ file, version, idSuffix = '', idInRun }: OwnModule): string {
  const task = readTask(file)!
  const id = idInRun ?? manifestId(task) + idSuffix
  named.set(id, { task, version })
  markCustom(id, 'file' in task)
  return id
}

/** The task and version for an id. Null if the id is neither registered in this thread nor a plain Gymnasium id. */
export function taskOf(id: string): { readonly task: PythonTask; readonly version: string } | null {
  const known = gymnasiumId(id)
  return named.get(id) ?? (known === null ? null : { task: { id: known }, version: GYMNASIUM_VERSION })
}

/** Whether this id and version denote a custom Python environment, which the user of every peer has to name with `--env`. */
export function isOwnTask(id: string, version: string): boolean {
  return sourceOf(id).inPython && version !== GYMNASIUM_VERSION
}

/** A custom task's version: its value of `--env`, then `release`, which identifies the state of its code. */
export function versionOf(task: PythonTask, release: string): string {
  return `${wordsOf(task)} ${release}`
}

/** The value of `--env` that a run's creator used, taken from the version. It is only shown to the user, who may not have that task. */
export function wordsOfVersion(version: string): string {
  const [words = ''] = version.split(' ')
  return /^(?:\.\/[\w.-]+\.py|gym:[\w./:-]+)$/.test(words) ? words : 'TASK'
}

/** The task's id in a manifest: "/home/me/task.py" becomes gym:task-v0. Unusual characters are replaced, and a missing version is added. */
function manifestId(task: PythonTask): string {
  const name = 'file' in task ? basename(task.file, '.py') : task.id
  const plain = name.replace(/[^A-Za-z0-9/_-]/g, '-')
  return `gym:${plain}${/-v\d+$/.test(plain) ? '' : '-v0'}`
}

/** Joins the tasks of runs that differ in their environment's arguments, so that a host gets one copy with the files of all. */
import { posix } from 'node:path'
import type { Task } from '../task.ts'

/**
 * The first task, with the files of all `tasks`. A task names its files relative to a folder above the working directory, so all names are
 * moved below the highest of those folders.
 */
export function mergedTask(tasks: readonly Task[]): Task {
  const cwd = tasks.map(({ layout }) => layout.cwd).reduce((longest, one) => (one.length > longest.length ? one : longest))
  const moved = ({ layout }: Task, name: string): string => posix.join(cwd.slice(0, cwd.length - layout.cwd.length), name)
  const ofAll = (names: (task: Task) => readonly string[]): string[] => [
    ...new Set(tasks.flatMap((task) => names(task).map((name) => moved(task, name)))),
  ]
  const first = tasks[0]!
  return {
    ...first,
    paths: new Map(tasks.flatMap((task) => [...task.paths].map(([name, path]) => [moved(task, name), path] as const))),
    layout: {
      ...first.layout,
      cwd,
      importRoots: ofAll(({ layout }) => layout.importRoots),
      uncopied: ofAll(({ layout }) => layout.uncopied ?? []),
    },
  }
}

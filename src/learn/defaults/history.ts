/** Plans the history that a new run's policy sees. */
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { TaskChoices } from '../task.ts'

export function withHistory(wrappers: readonly WrapperUse[], { frameStack: frames }: TaskChoices): readonly WrapperUse[] {
  if (frames === undefined) return wrappers
  const stack = { id: 'frameStack', options: { frames } }
  if (frames === 1) return wrappers.filter(({ id }) => id !== 'frameStack')
  return wrappers.some(({ id }) => id === 'frameStack')
    ? wrappers.map((wrapper) => (wrapper.id === 'frameStack' ? stack : wrapper))
    : [...wrappers, stack]
}

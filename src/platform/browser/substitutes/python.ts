/** Browser substitute for Python environments. A tab has no interpreter, so this throws `needs_python`. */
import type { EnvironmentSpec } from '../../../envs/contract/types.ts'
import { GrapevineError } from '../../../util/errors.ts'

export function gymEnvironment(id: string): EnvironmentSpec {
  const what = `This run trains ${id}, which is stepped in Python, and a browser tab has none; join it with grapevine join on a machine that has Python.`
  throw new GrapevineError('needs_python', 'local', what, { id })
}

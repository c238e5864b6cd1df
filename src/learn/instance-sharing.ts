/** What a run or a policy knows about whether its environment's instances may share a process or a thread. */
import { GYMNASIUM_VERSION } from '../envs/identity/python-names.ts'
import { sourceOf } from '../envs/identity/source.ts'
import type { Sharing, StatedEnvironment } from '../ports/files.ts'
import { ALGORITHMS } from './algorithms/registry.ts'
import { hasPreset } from './presets.ts'

/** Whether an environment needs no rehearsal: it is built in, stepped by the user's program, or one of Gymnasium's that has a preset. */
export function isKnownEnvironment({ id, version }: Pick<StatedEnvironment, 'id' | 'version'>): boolean {
  const { kind, inPython } = sourceOf(id)
  if (kind === 'builtin' || kind === 'program') return true
  return inPython && version === GYMNASIUM_VERSION && ALGORITHMS.some((algorithm) => hasPreset(algorithm, id))
}

/** The rehearsal's answer. Without one, the instances count as unproven. */
export function sharingOf(environment: Pick<StatedEnvironment, 'id' | 'version' | 'sharing'>): Sharing {
  return environment.sharing ?? (isKnownEnvironment(environment) ? 'independent' : 'unproven')
}

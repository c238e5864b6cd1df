/** Checks the rule of `--baseline` before training, so that a night's run does not end without its comparison. */
import { allocateActions, allocateBuffers } from '../envs/contract/buffers.ts'
import type { Options } from '../envs/contract/options/options.ts'
import { usedFor } from '../envs/identity/role.ts'
import { loadRule } from '../envs/loading/own-rule.ts'
import type { Placed } from '../envs/placement.ts'
import { evaluatedInstances } from '../learn/evaluate/instances.ts'
import { GrapevineError } from '../util/errors.ts'

/** Lets the rule make one step, and returns it as `loadRule` does. Throws `rule` and `usage`. */
export async function triedRule(given: string, environment: Placed & { readonly options: Options }): Promise<string> {
  const rule = await loadRule(given)
  try {
    const vector = evaluatedInstances(environment, usedFor(environment.id, environment.options, { role: 'check' }), { copies: 1, rule })
    try {
      const out = allocateBuffers(vector)
      vector.reset(0, out.observations)
      vector.step(allocateActions(vector.actionSpace, vector.count), out)
    } finally {
      vector.close()
    }
  } catch (error) {
    // The environment may have no room for a further instance until training has ended.
    if (error instanceof GrapevineError && error.code === 'rule') throw error
  }
  return rule
}

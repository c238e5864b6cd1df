import { clausesOf, differencesOf } from '../../envs/rehearsal/fit/fit.ts'
import { inOrderOf, probeSpaces } from '../../envs/rehearsal/fit/spaces.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import { criticOnlyMarks } from '../../learn/defaults/critic-only.ts'
import { requireOpponent } from '../../learn/evaluate/opponents.ts'
import { actorSpaces } from '../../learn/networks/actor-alone.ts'
import { beforeTraining } from '../../platform/node/preflight/own-environment.ts'
import type { StatedSpaces } from '../../ports/files.ts'
import { hasEvalEnv } from '../../settings/eval-env.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type Environment, evalEnvBeside, loadEvalEnv, ofEvalEnv } from './load.ts'

/**
 * Checks that one policy can act in both the training and the evaluation environment, and throws `usage` if their spaces differ. Returns
 * the spaces of the actor, and `remarks` on other differences that the user may not have intended. Each environment is created once, and closed
 * before the next.
 */
export async function requireFit(
  trained: Environment,
  evaluated: Environment,
  wrappers: readonly WrapperUse[],
): Promise<{ spaces: StatedSpaces; remarks: string[] }> {
  const whole = await probe(trained, trained.options)
  const spaces = actorSpaces(whole.spaces, wrappers)
  const there = spaces === whole.spaces ? whole : await probe(trained, inOrderOf(spaces, trained.id, trained.options))
  const ordered = async () => probe(evaluated, inOrderOf(spaces, evaluated.id, evaluated.options))
  const differences = differencesOf(there, await ordered().catch(beforeTraining).catch(ofEvalEnv))
  const refused = clausesOf(differences, ['misfit', 'form', 'observation bounds'])
  if (refused.length === 0) return { spaces, remarks: clausesOf(differences, ['more masks', 'time limit']) }
  const message = `The evaluation environment does not fit: ${refused.join('; ')}. One policy must act in both, so give them the same spaces and wrappers.`
  throw new GrapevineError('usage', 'local', message)
}

/**
 * Checks the evaluation environment as far as that is possible before a run exists: for `--dry-run`, and before files are copied to hosts.
 */
export async function checkEvalEnv(settings: PeerSettings): Promise<void> {
  const named = await loadEvalEnv(settings)
  if (!hasEvalEnv(settings) || !('newRun' in settings.run) || settings.continues) return
  const trained = { id: settings.run.newRun.environment, options: settings.run.newRun.environmentOptions }
  await requireFit(trained, evalEnvBeside(trained, named, settings), criticOnlyMarks(settings.run.newRun))
}

async function probe(environment: Environment, options: Environment['options']) {
  const found = probeSpaces(environment.id, options)
  if (found.players !== undefined) requireOpponent(environment)
  return { id: environment.id, version: '', options, ...found }
}

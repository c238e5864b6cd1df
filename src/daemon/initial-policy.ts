/** Reads the policy that `--init-from` names, and adapts a new run to its network and wrappers before that run is planned. */

import { ENGINES } from '../engines/capabilities.ts'
import { FIT_OPTIONS } from '../envs/contract/options/fit.ts'
import { OFFSETS } from '../envs/contract/options/offsets.ts'
import { PARTS_LEFT_OUT } from '../envs/contract/options/order.ts'
import { takesTurns } from '../envs/registry.ts'
import { inOrderOf, probeSpaces } from '../envs/rehearsal/fit/spaces.ts'
import { algorithmNamed } from '../learn/algorithms/registry.ts'
import { inheritedCriticOnly } from '../learn/defaults/critic-only.ts'
import { withPartsOf } from '../learn/defaults/inherited-inputs.ts'
import type { StatedSpaces } from '../ports/files.ts'
import type { InitialWeights } from '../ports/tensors.ts'
import { forGoalPolicy, forPolicy } from '../settings/alternatives.ts'
import type { NewRun } from '../settings/new-run.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { sortedJson } from '../util/sorted-json.ts'
import type { RunRequest } from './results/run-policy.ts'
import { withinBudget, withSurvey } from './surveyed.ts'

/**
 * Reads the weights that `--init-from` names. For a data folder, these are the weights of the whole run's best policy. Fails with
 * `init_from`.
 */
export async function bestInitialWeights(settings: PeerSettings, request: RunRequest): Promise<InitialWeights> {
  const [{ readInitialWeights }, { chosenCheckpoint }] = await Promise.all([
    import('../saved/initial-weights.ts'),
    import('./results/run-policy.ts'),
  ])
  const { python } = settings.environmentOptions
  const choice = { options: python === undefined ? {} : { python } }
  return readInitialWeights(
    request.path,
    (path) => chosenCheckpoint('best', { ...request, path, choice, network: settings.networkModule?.file }),
    request.warn,
  )
}

export async function withInitialPolicy(settings: PeerSettings): Promise<PeerSettings> {
  const { run, initFrom, engine, networkModule } = settings
  if (initFrom === null || !('newRun' in run) || run.newRun.source !== undefined) return settings
  const { readInitialWeights } = await import('../saved/initial-weights.ts')
  // An unreadable file is reported later, when the run is created. A run that is continued does not need the file.
  const weights = await readInitialWeights(initFrom).catch(() => null)
  if (weights?.architecture === undefined) return settings
  const { architecture: trained, environment } = weights
  const ordered = withinBudget(
    await inOrder(forGoalPolicy(forPolicy(run.newRun, trained.network), trained), environment?.spaces, settings),
    settings.plannedPeers,
  )
  const inherited = ordered.criticOnly ? [] : inheritedCriticOnly(weights, ordered)
  const newRun = inherited.length > 0 ? { ...ordered, criticOnly: inherited } : ordered
  const source = withPartsOf(weights, newRun)?.weights.architecture ?? trained
  const { memory = source.network.memory, cooperation } = newRun
  const canRecur =
    newRun.network === undefined &&
    networkModule === null &&
    ENGINES[engine].recurrent &&
    algorithmNamed(newRun.algorithm).recurrent &&
    typeof cooperation.share !== 'number' &&
    !takesTurns(newRun.environment, newRun.environmentOptions)
  const recurrent = memory !== undefined && canRecur && { memory, cooperation: { ...cooperation, network: 'recurrent' as const } }
  return { ...settings, run: { newRun: { ...newRun, source, ...recurrent } } }
}

/**
 * Returns the new run with the keys of its Dict spaces in the same order, and its integer actions in the same form, as in the spaces
 * `trained`. The survey of the environment (surveyed.ts) lists its findings by key, so it is repeated if anything changes.
 */
async function inOrder(newRun: NewRun, trained: StatedSpaces | undefined, settings: PeerSettings): Promise<NewRun> {
  // An integer action with one network output per value keeps the new environment's bounds, and the initial weights are moved to match.
  const integers = trained?.integers?.filter(({ firstOutput }) => firstOutput === undefined) ?? []
  const { environment: id, environmentOptions: own, survey: found } = newRun
  const fitted = inOrderOf(trained && { ...trained, integers }, id, own)
  const { [OFFSETS]: __, [PARTS_LEFT_OUT]: ___, ...rest } = fitted
  // The policy's statistics describe values less its own offsets, so those apply unless the observation has other parts.
  const seesAlike = () => !trained || String(trained.observation.toSorted()) === String(probeSpaces(id, own).spaces.observation.toSorted())
  const offsets = (trained?.offsets ?? found?.offsets) && seesAlike() ? (trained?.offsets ?? []) : found?.offsets
  const environmentOptions = offsets ? { ...rest, [OFFSETS]: offsets } : rest
  if (FIT_OPTIONS.every((name) => sortedJson(environmentOptions[name]) === sortedJson(newRun.environmentOptions[name]))) return newRun
  const { survey: _, ...ordered } = { ...newRun, environmentOptions }
  const { run } = await withSurvey({ ...settings, run: { newRun: ordered as NewRun } }, undefined, newRun.survey?.sample !== undefined)
  return { ...ordered, survey: run.newRun.survey ?? null }
}

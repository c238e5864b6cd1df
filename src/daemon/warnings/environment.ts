/** Finds, when a run starts, the properties of a custom environment that would spoil the run without causing an error. */

import { isFar } from '../../envs/contents/bounds.ts'
import { sameButOffsets } from '../../envs/contract/options/indexed.ts'
import { withoutMaxRows } from '../../envs/contract/options/max-rows.ts'
import { asStoredRead } from '../../envs/identity/arguments/upgrade-arguments.ts'
import { noMoverTexts } from '../../envs/javascript/adapting/turns.ts'
import { drawsAtImport } from '../../envs/loading/import-draws.ts'
import { variantKeeping } from '../../envs/registry.ts'
import { farOutsideText, identicalEpisodesText, seedingHint, unsavedTexts } from '../../envs/rehearsal/check/findings.ts'
import { hiddenTurnsText, oneAgentTexts } from '../../envs/rehearsal/fit/upgrade-players.ts'
import { coverage } from '../../envs/rehearsal/sample/compare.ts'
import { warnOfHashSeed } from '../../envs/rehearsal/sample/hash-finding.ts'
import { roundedText } from '../../envs/rehearsal/texts.ts'
import { uncomparedFiles } from '../../peer/joining/same-environment.ts'
import type { Run } from '../../peer/run/run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { flag } from '../../util/advice.ts'
import { listed } from '../../util/listed.ts'

/**
 * Gives the findings about a run to `warn`, which may throw. `repeater` is how the warning about unseeded randomness names what should have made the run reproducible:
 * the flag `--deterministic`, or "a simulation".
 */
export function warnOfEnvironment(
  { manifest, environment, joined }: Run,
  settings: PeerSettings,
  warn: (code: string, message: string) => void,
  repeater = flag('deterministic', true),
): void {
  if (environment === null || manifest.program) return
  const survey = 'newRun' in settings.run ? settings.run.newRun.survey : null
  const sample = typeof survey?.sample === 'object' ? survey.sample : null
  for (const text of unsavedTexts(environment, 'observations')) warn('statistics_not_saved', text)
  for (const text of unsavedTexts(environment, 'rewards')) warn('returns_scaled', text)
  if (sample !== null) warnOfHashSeed(environment.id, sample, warn)
  if (environment.hidesTurns && manifest.environment.players === undefined) warn('hidden_turns', hiddenTurnsText(environment.id))
  for (const text of noMoverTexts(environment.id)) warn('no_player', text)
  for (const text of oneAgentTexts(manifest.environment, environment)) warn('no_self_play', text)
  if (settings.modules.some(({ file }) => drawsAtImport(file))) {
    const draws = `${environment.id} calls Math.random when it is imported, so each thread, evaluation and peer gets other numbers`
    // Instances that repeat each other within a thread differ between threads only by what the import drew.
    const repeats = survey?.sharing === 'independent' || survey?.sharing === 'shared'
    if (repeats && sample !== null && coverage(sample.play) !== 'all')
      warn(
        'task_drawn_at_import',
        `${draws}, and with the same seed and actions they play different steps. Draw those numbers from a fixed seed.`,
      )
    else warn('draws_at_import', `${draws}; if they define the task, draw them from a fixed seed.`)
  }
  const uncompared = joined ? uncomparedFiles(manifest, environment, settings) : null
  if (uncompared !== null) warn('files_not_compared', uncompared)
  const given = 'newRun' in settings.run ? settings.run.newRun.environmentOptions : manifest.environment.options
  const asStored = asStoredRead(manifest.environment.options, given)
  const isKept = (name: string) => !(name in given) || !sameButOffsets(given[name], asStored[name])
  const kept = Object.keys(withoutMaxRows(manifest.environment.options)).filter(isKept)
  if (kept.length > 0)
    warn(
      'arguments_kept',
      `This run continues with the ${listed(kept)} that its environment was created with. For other values, begin a new run with ${flag('init-from')}.`,
    )
  const hindsightWarning =
    'newRun' in settings.run && manifest.algorithm.hyperparameters.hindsight !== true && settings.run.newRun.hindsightWarning
  if (hindsightWarning) warn('no_hindsight', hindsightWarning)
  if (survey === null || survey === undefined) return
  const { outside, randomness, identical } = survey
  const { id } = environment
  if ('newRun' in settings.run && variantKeeping(id, settings.run.newRun.environmentOptions) === 'frozen')
    warn(
      'noise_repeats',
      `Every episode of a trial resets ${id} with the same seed, and its steps draw from that stream, so their noise repeats and returns will be too high; seed the noise with stepSeed, as in reset({ seed, stepSeed }).`,
    )
  if (survey.rounded) warn('precision_lost', roundedText(id, survey.rounded))
  if (outside !== null && isFar(outside)) {
    const normalised = outside.normalisable && manifest.wrappers.some((wrapper) => wrapper.id === 'normaliseObservations')
    warn('outside_bounds', farOutsideText(outside, normalised))
  }
  // No warning if wrappers inside the environment keep running statistics (`unsaved`), because those make episodes differ even in a
  // deterministic environment.
  if (identical && !environment.unsaved?.length && manifest.algorithm.hyperparameters.environments !== 1)
    warn('identical_episodes', identicalEpisodesText(id))
  if (randomness === 'unseeded' && settings.deterministic)
    warn(
      'not_reproducible',
      `${id} gives other steps with the same seed and actions, so ${repeater} cannot repeat this run; ${seedingHint(id)}.`,
    )
}

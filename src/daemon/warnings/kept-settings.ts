/** Finds the given settings that have no effect, because a stored run is continued and keeps its own. */
import { unusedSettings } from '../../peer/joining/unused-settings.ts'
import { flag } from '../../util/advice.ts'
import { listed } from '../../util/listed.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import type { Running } from '../running.ts'

/** Call this if the run of `manifest` is not new. A command that is repeated unchanged has no findings. */
export function tellKeptSettings(manifest: RunManifest, { settings, emit, warn }: Pick<Running, 'settings' | 'emit' | 'warn'>): void {
  if (!settings.continues) return
  const { differing, ofPreset = [], uncompared } = unusedSettings(manifest, settings)
  const folder = flag('data-dir').replace(/[=:] ?$/, '')
  if (differing.length > 0) {
    const message = `The run in the data folder can only continue with its own settings: ${differing.join(', and ')}. Leave the given ones out, or train with them in another ${folder}.`
    warn('settings_kept', message)
  }
  for (const text of ofPreset) warn('no_effect', `The run in the data folder continues with its own settings: ${text}.`)
  if (uncompared.length > 0) {
    const message = `The run in the data folder continues as it was created, so ${listed(uncompared)} ${uncompared.length === 1 ? 'is' : 'are'} not applied again.`
    emit({ event: 'note', code: 'settings_kept', message })
  }
}

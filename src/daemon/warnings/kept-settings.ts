/** Tells the user which given settings have no effect, because a stored run is continued and keeps its own. */
import { unusedSettings } from '../../peer/joining/unused-settings.ts'
import { flag } from '../../util/advice.ts'
import { listed } from '../../util/listed.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import type { Running } from '../running.ts'

/** Call this if the run of `manifest` is not new. Refusing would stop services that repeat a changed command, so this only warns. */
export function tellKeptSettings(manifest: RunManifest, { settings, emit }: Pick<Running, 'settings' | 'emit'>): void {
  if (!settings.continues) return
  const { differing, uncompared } = unusedSettings(manifest, settings)
  const folder = flag('data-dir').replace(/[=:] ?$/, '')
  if (differing.length > 0) {
    const message = `The run in the data folder continues with its own settings: ${differing.join(', and ')}. To train with the given ones, use another ${folder}.`
    emit({ event: 'warning', code: 'settings_kept', message })
  }
  if (uncompared.length > 0) {
    const message = `The run in the data folder continues as it was created, so ${listed(uncompared)} ${uncompared.length === 1 ? 'is' : 'are'} not applied again.`
    emit({ event: 'note', code: 'settings_kept', message })
  }
}

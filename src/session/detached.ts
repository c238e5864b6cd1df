/** The text that `start --detach` prints before it exits and leaves the training to the peers that it launched on `--hosts`. */
import type { PeerStatus } from '../observe/events.ts'
import { plural, terminalSafe } from '../observe/format.ts'
import type { HostRow } from '../ports/hosts.ts'
import { choosingFlags } from '../settings/machines/commands.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { listed } from '../util/listed.ts'
import { commandLine } from '../util/shell/command.ts'
import { withProgram } from './program-words.ts'

export function detachedText(
  settings: PeerSettings,
  folder: string,
  { environment, choice }: Pick<PeerStatus, 'environment' | 'choice'>,
  rows: readonly HostRow[],
  program: string,
): string {
  const named = { 'data-dir': folder }
  const { env, set, network } = choosingFlags(settings, environment)
  const commands = {
    progress: commandLine(['status'], named),
    output: commandLine(['logs'], { follow: true, ...named }),
    dashboard: commandLine(['dashboard', folder]),
    policy: commandLine(['export', folder], { env, set, network, out: 'policy.safetensors' }),
    stop: commandLine(['stop'], { all: true, ...named }),
  }
  const namesOf = (wanted: HostRow['state']) => rows.filter(({ state }) => state === wanted).map(({ name }) => name)
  const ended = (['stopped', 'frozen', 'failed'] as const).flatMap((state) =>
    namesOf(state).length === 0 ? [] : `; ${listed(namesOf(state))} ${state}`,
  )
  const lines = [
    ...(choice?.schedule === undefined ? [] : [`  schedule: ${choice.schedule}`]),
    ...Object.entries(commands).map(([what, command]) => withProgram(`  ${what}: ${command}`, program)),
    `detached: ${plural(namesOf('running').length, 'peer')} training${ended.join('')}`,
  ]
  return `${lines.map(terminalSafe).join('\n')}\n`
}

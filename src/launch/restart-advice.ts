/**
 * Advice on how to restart a run's hosts. The launcher (the process started with `--hosts`) stores the advice in the data folder, because
 * later commands do not have the launcher's settings. The advice leaves out hosts that the user has "given back", that is, removed from the
 * run with `stop --host`.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { type CommandSettings, forOwnFolder, withLastingAccept } from '../settings/machines/commands.ts'
import { type Host, hasRemote, hostsList } from '../settings/machines/hosts.ts'
import { loadAdvice, saveAdvice } from '../store/hosts.ts'
import { byCaller, caller, flag, keyword } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { commandAsTyped, flagWords } from '../util/shell/command.ts'

const partsSchema = z.object({
  folder: z.string(),
  /** Where the command was typed, which matters for its relative paths. */
  cwd: z.string(),
  /** The flags of the command that restarts the hosts, or null if the run was started from a program and not from a shell. */
  flags: z.nullable(z.record(z.string(), z.optional(z.union([z.boolean(), z.string(), z.readonly(z.array(z.string()))])))),
  /** The file of the swarm key, which a launcher finds by itself only if it has a remote host. */
  keyFile: z.optional(z.string()),
  hosts: z.readonly(z.array(z.custom<Host>((host) => typeof Object(host).name === 'string'))),
})

type Parts = z.infer<typeof partsSchema>

export async function saveRestartAdvice(
  storage: Storage,
  run: string,
  settings: CommandSettings,
  environment: string,
  folder: string,
  cwd: string,
): Promise<void> {
  const { typed = {}, dataDir, swarmKey, hosts = [] } = settings
  const { resume, 'init-from': _, demonstrations: __, ...kept } = forOwnFolder(withLastingAccept(typed), settings, environment)
  const flags = { ...kept, 'data-dir': dataDir ?? folder, ...(resume === undefined ? { continue: true } : { resume }) }
  const keyFile = swarmKey !== null && 'file' in swarmKey ? swarmKey.file : undefined
  const parts: Parts = { folder, keyFile, cwd, flags: caller() === 'shell' ? flags : null, hosts }
  await saveAdvice(storage, run, 'restart', adviceOf(parts, []))
  await saveAdvice(storage, run, 'restart-parts', JSON.stringify(parts))
}

/**
 * The stored advice, worded to complete the sentence "To restart the failed peers, ...". It includes the `failed` hosts even if the latest
 * command did not name them.
 */
export async function loadRestartAdvice(
  storage: Storage,
  run: string,
  givenBack: readonly string[],
  failed: readonly Host[] = [],
): Promise<string> {
  const general = 'repeat the command that started the run, with --continue'
  // If the parts are missing or damaged, the advice is general.
  const parts = await loadAdvice(storage, run, 'restart-parts')
    .then((text) => partsSchema.parse(JSON.parse(text ?? '')))
    .catch(() => null)
  const dropped = failed.filter((host) => parts?.hosts.every(({ name }) => name !== host.name))
  if (givenBack.length + dropped.length === 0) return (await loadAdvice(storage, run, 'restart')) ?? general
  return parts === null ? general + without(givenBack) : adviceOf(parts, givenBack, dropped)
}

/** The words with which a running launcher's messages refer to the command or call that restarts hosts. */
export function sameAgain(givenBack: readonly string[] = []): string {
  return (
    byCaller({ shell: 'the same command with --continue', python: `the same call with this run's ${keyword('data_dir')}` }) +
    without(givenBack)
  )
}

/** Removes the hosts in `givenBack` from a `message` that repeats the launcher's command line. */
export function withKeptHosts(message: string, { typed, hosts = [] }: CommandSettings, givenBack: readonly string[]): string {
  if (typed?.hosts === undefined || givenBack.length === 0) return message
  const kept = hostsList(hosts.filter(({ name }) => !givenBack.includes(name)))
  return message.split(flagWords({ hosts: typed.hosts }).join(' ')).join(flagWords({ hosts: kept || undefined }).join(' '))
}

function without(givenBack: readonly string[]): string {
  return givenBack.length === 0 ? '' : ` and without ${listed(givenBack)} in ${flag('hosts')}`
}

function adviceOf({ folder, cwd, flags, keyFile, hosts }: Parts, givenBack: readonly string[], dropped: readonly Host[] = []): string {
  const kept = [...hosts.filter(({ name }) => !givenBack.includes(name)), ...dropped]
  const list = dropped.length > 0 || kept.length < hosts.length ? hostsList(kept) : null
  if (flags === null) return `make the same call with ${keyword('data_dir', folder)}${list === null ? '' : `, ${keyword('hosts', list)}`}`
  const changed =
    list === null ? {} : { hosts: list, ...(!hasRemote(kept) && { requirements: undefined, 'swarm-key': keyFile ?? flags['swarm-key'] }) }
  return `in ${cwd}, run: ${commandAsTyped(['start'], { ...flags, ...changed })}`
}

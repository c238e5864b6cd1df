/**
 * Chooses and locks the data folder for a start that involves hosts (the machines on which `--hosts` launches peers). A folder whose hosts
 * are still training, or cannot be reached, counts as in use unless the command takes over its run, by resuming it or by replacing it with
 * `--init-from` and `--hosts`. The folder is locked first, so two simultaneous starts get different default folders.
 */
import { existsSync } from 'node:fs'
import { rmdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { PeerEvent } from '../observe/events.ts'
import { missingLines, missingOf } from '../observe/terminal/host-status.ts'
import { type DataFolder, openDataFolder, requireFolder } from '../platform/node/data-folder.ts'
import { inheritFolder } from '../platform/node/inherited-folder.ts'
import { lockHolder } from '../platform/node/lock.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { byCaller, flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { listed } from '../util/listed.ts'
import { commandLine } from '../util/shell/command.ts'
import { RunHosts } from './asking/run-hosts.ts'
import { HostRecord, hasLaunched, launchingFolders } from './record.ts'
import type { Ssh } from './ssh.ts'

export interface Claim {
  /** The folder's absolute path. */
  readonly path: string
  /** The locked folder, or null if it is still held by an earlier launcher that this one will replace. */
  readonly held: DataFolder | null
}

/**
 * Chooses the data folder and locks it, unless a launcher that this start replaces still holds it. Throws `data_dir_in_use` and `data_dir`.
 */
export async function claimFolder(
  settings: PeerSettings,
  ssh: Ssh,
  signal: AbortSignal,
  warn: (code: string, message: string) => void,
): Promise<Claim> {
  const { run, continues, initFrom, hosts, dataDir } = settings
  const takesOver = continues || 'resume' in run || (initFrom !== null && hosts !== undefined)
  const named = dataDir ?? (takesOver ? await earlierFolder(settings) : null)
  if (named !== null && takesOver && hosts !== undefined && hasLaunched(named) && (await lockHolder(resolve(named))) !== null)
    return { path: resolve(named), held: null }
  const isOurs = takesOver && (named !== null || hosts === undefined)
  const existed = named !== null && existsSync(named)
  if ('resume' in run) await requireFolder(named)
  const held =
    isOurs && named !== null
      ? await inheritFolder(named, { signal, warn })
      : await openDataFolder(named, undefined, async (path) => (isOurs ? undefined : requireIdle(named ?? path, ssh, signal)))
  const release = async () => {
    await held.release()
    // Remove a folder that this start created, if it is still empty because the start failed.
    if (!existed) await rmdir(held.path).catch(() => undefined)
  }
  return { path: held.path, held: { ...held, release } }
}

/**
 * The default data folder that has launched peers on any of the hosts in the settings, or null if there is no such folder. If there are
 * several, the folder that `--init-from` names is preferred.
 */
async function earlierFolder({ hosts = [], initFrom }: PeerSettings): Promise<string | null> {
  const folders = (await launchingFolders()).filter(({ record }) =>
    record.hosts.some(({ name }) => hosts.some((host) => host.name === name)),
  )
  return (folders.find(({ folder }) => initFrom !== null && folder === resolve(initFrom)) ?? folders[0])?.folder ?? null
}

async function requireIdle(folder: string, ssh: Ssh, signal: AbortSignal): Promise<void> {
  const record = await HostRecord.load(resolve(folder))
  if (record.hosts.length === 0) return
  const run = await RunHosts.open(folder, '', ssh, signal)
  await run.ask()
  signal.throwIfAborted()
  const recorded = run.hosts.filter(({ known }) => record.hosts.some(({ name }) => name === known.host.name))
  const busy = recorded.filter(({ isActive, problem }) => isActive || problem !== null)
  for (const host of recorded) if (!busy.includes(host)) await record.remove(host.known.host)
  if (busy.length === 0) return
  const names = listed(busy.map(({ known, problem }) => known.host.name + (problem === null ? '' : ' (which cannot be asked)')))
  const again = byCaller({ shell: `add ${flag('continue', true)} to return to that run, `, python: '' })
  const message = `The data folder ${folder} is in use by its peers on ${names}; ${again}choose another folder, or stop them: ${commandLine(['stop'], { all: true, 'data-dir': folder })}`
  throw new GrapevineError('data_dir_in_use', 'local', message, { folder: resolve(folder) })
}

/**
 * Fetches the hosts' results for the run that is resumed in `folder`, and for the run that `--init-from` names. Resolves with warnings
 * about hosts that could not be reached.
 */
export async function fetchSources(
  { run, continues, initFrom }: PeerSettings,
  folder: string,
  ssh: Ssh,
  signal: AbortSignal,
): Promise<PeerEvent[]> {
  const sources = new Map(initFrom === null ? [] : [[resolve(initFrom), '']])
  if (continues || 'resume' in run) sources.set(folder, ('resume' in run && run.runDigits) || '')
  const warnings: PeerEvent[] = []
  for (const [source, digits] of sources) {
    const missing = hasLaunched(source) ? missingOf(await (await RunHosts.open(source, digits, ssh, signal)).fetch()) : []
    const causes = missing.map(({ host, problem }) => `Host ${host}: ${problem}.`)
    const message = [...causes, `Training starts from the results in ${source}.`, ...missingLines(missing)].join(' ')
    if (missing.length > 0) warnings.push({ event: 'warning', code: 'hosts_missing', message })
  }
  return warnings
}

/**
 * `hosts.json` in the launcher's data folder, which lists the hosts on which its peers may be running. A host is added before its first
 * peer starts, and removed once it reports that all have stopped. So later commands find every peer, even if the launcher was killed.
 */

import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { defaultFolders } from '../platform/node/data-folder.ts'
import { folderStorage } from '../platform/node/storage.ts'
import type { Storage } from '../ports/storage.ts'
import { type Host, readHost } from '../settings/machines/hosts.ts'
import { GrapevineError } from '../util/errors.ts'
import { commandLine } from '../util/shell/command.ts'
import { shortDigest } from './tree.ts'

const FILE = 'hosts.json'

/** Whether `folder` has ever launched peers. */
export function hasLaunched(folder: string): boolean {
  return existsSync(join(folder, FILE))
}

/** The default folders whose peers may be running on hosts. */
export async function launchingFolders(): Promise<{ readonly folder: string; readonly record: HostRecord }[]> {
  const all = await Promise.all((await defaultFolders()).map(async (folder) => ({ folder, record: await HostRecord.load(folder) })))
  return all.filter(({ record }) => record.hosts.length > 0)
}

export class HostRecord {
  readonly #storage: Storage
  /**
   * Distinguishes this folder's peers from others on a host. The id is first derived from this machine's name and the folder's path, so a
   * folder that is deleted and recreated gets the same id. The id is then stored in the file, so a folder that is moved keeps its id.
   */
  readonly #id: string
  readonly #hosts: Map<string, Host>

  private constructor(folder: string, stored: { readonly id: string; readonly hosts: readonly Host[] } | null) {
    this.#storage = folderStorage(folder)
    this.#id = stored?.id ?? shortDigest(`${hostname()} ${folder}`)
    this.#hosts = new Map(stored?.hosts.map((host) => [host.name, host]))
  }

  /** Loads the list of hosts from `folder`, which must be an absolute path. Throws `data_dir` if the file is damaged. */
  static async load(folder: string): Promise<HostRecord> {
    const bytes = await folderStorage(folder).read(FILE)
    if (bytes === null) return new HostRecord(folder, null)
    try {
      const stored = JSON.parse(new TextDecoder().decode(bytes))
      if (/^\w+$/.test(stored.id) && stored.hosts.every((host: unknown) => 'value' in readHost(host))) return new HostRecord(folder, stored)
    } catch {
      // The error is thrown below.
    }
    const message = `The file ${FILE} in ${folder} is damaged; delete it. Starting on the same hosts again then finds their peers.`
    throw new GrapevineError('data_dir', 'local', message, { folder })
  }

  get hosts(): readonly Host[] {
    return [...this.#hosts.values()]
  }

  /** The name of the folder for this launcher's peers on a host. It includes the host's name, because hosts may share a home folder. */
  ownerOn({ name }: Host): string {
    return `${name.replace(/[^\w.]+/g, '_').slice(0, NAME_CHARACTERS)}-${shortDigest(`${this.#id} ${name}`)}`
  }

  /** A message that names the hosts whose peers were not stopped, or null if there are none. `folder` is the path as the user typed it. */
  stillRunning(folder: string): string | null {
    if (this.#hosts.size === 0) return null
    const names = [...this.#hosts.keys()].sort().join(', ')
    return `The peers on ${names} were not stopped; to stop them: ${commandLine(['stop'], { all: true, 'data-dir': folder })}`
  }

  add(host: Host): Promise<void> {
    this.#hosts.set(host.name, host)
    return this.#save()
  }

  async remove({ name }: Host): Promise<void> {
    if (this.#hosts.delete(name)) await this.#save()
  }

  #save(): Promise<void> {
    return this.#storage.write(FILE, new TextEncoder().encode(`${JSON.stringify({ id: this.#id, hosts: this.hosts }, null, 2)}\n`))
  }
}

/** The number of characters of a host's name in a folder name: enough to recognise it. */
const NAME_CHARACTERS = 16

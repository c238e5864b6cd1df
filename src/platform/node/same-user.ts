/**
 * The SameUser port, over a folder that only this user can enter. A running peer keeps one file there, which holds its run's secret.
 *
 * Two peers of one user may differ in HOME and TMPDIR, and a home folder may be missing or read-only, so the first places depend on the
 * user's id alone. Anybody can take such a name first, so a folder counts only if it is this user's and closed to others. A peer writes to
 * the first usable place, and reads from all.
 */
import { lstat, mkdir, readFile, rm } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../ports/clock.ts'
import type { PeerId } from '../../ports/network.ts'
import type { SameUser } from '../../ports/same-user.ts'
import { SHARED_TEMPORARY_PLACES } from '../../util/temporary-folder.ts'
import { RUN_SECRET_BYTES } from '../../wire/limits.ts'
import { homeFolder } from './data-folder.ts'
import { folderStorage } from './storage.ts'

/** How often an offer is written again. Systems delete temporary files after a few days, and a run may last longer. */
const RENEW_MS = 3_600_000

/** The permission bits of the group and of all other users. */
const OTHERS_BITS = 0o077

export class SameUserFolder implements SameUser {
  readonly #self: PeerId
  readonly #clock: Pick<Clock, 'after'>
  readonly #places: () => readonly string[]
  #written: Promise<string | null> = Promise.resolve(null)
  #cancelRenewal: (() => void) | null = null

  /** `places` is for tests. */
  constructor(self: PeerId, clock: Pick<Clock, 'after'>, places = usualPlaces) {
    this.#self = self
    this.#clock = clock
    this.#places = places
  }

  async offer(run: string, secret: Uint8Array): Promise<void> {
    this.#cancelRenewal = this.#clock.after(RENEW_MS, () => void this.offer(run, secret))
    this.#written = this.#write(nameOf(run, this.#self), secret)
    await this.#written
  }

  async secretOf(run: string, peer: PeerId): Promise<Uint8Array | null> {
    for (const place of this.#places()) {
      const secret = (await isOwn(place)) ? await readFile(join(place, nameOf(run, peer))).catch(() => null) : null
      if (secret?.length === RUN_SECRET_BYTES) return new Uint8Array(secret)
    }
    return null
  }

  /** Withdraws the offer. */
  async close(): Promise<void> {
    this.#cancelRenewal?.()
    const file = await this.#written
    if (file !== null) await rm(file, { force: true }).catch(() => undefined)
  }

  /** Returns the file's path, or null if no place is usable. Other peers then need the invite token. */
  async #write(name: string, secret: Uint8Array): Promise<string | null> {
    for (const place of this.#places()) {
      try {
        await mkdir(place, { recursive: true, mode: 0o700 })
        if (!(await isOwn(place))) continue
        await folderStorage(place).write(name, secret, { secret: true })
        return join(place, name)
      } catch {
        // The place is read-only, full or taken, so the next one is tried.
      }
    }
    return null
  }
}

function usualPlaces(): readonly string[] {
  const inHome = (home: string) => join(home, '.grapevine', 'same-user')
  const uid = process.geteuid?.()
  // Windows has no user ids or modes. It protects the account's profile, which `userInfo` finds whatever the variables say.
  if (uid === undefined) return [inHome(userInfo().homedir)]
  const shared = SHARED_TEMPORARY_PLACES.map((place) => join(place, `grapevine-user-${uid}`))
  try {
    return [...shared, inHome(homeFolder())]
  } catch {
    // A container's user may have no home at all.
    return shared
  }
}

async function isOwn(place: string): Promise<boolean> {
  const found = await lstat(place).catch(() => null)
  const uid = process.geteuid?.()
  return found?.isDirectory() === true && (uid === undefined || (found.uid === uid && (found.mode & OTHERS_BITS) === 0))
}

function nameOf(run: string, peer: PeerId): string {
  return `${run}-${peer}`
}

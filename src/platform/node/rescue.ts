/**
 * Keeps a run's last checkpoint when its data folder cannot take it. The checkpoint goes to a new, private data folder elsewhere, with
 * copies of the run's other files. A link in the first folder leads to that rescue folder, because a full disk usually still has room for a
 * link. Readers follow the link, and the next peer that starts in the first folder copies the checkpoint back and removes the link.
 */
import { cp, mkdir, mkdtemp, readdir, readlink, rm, stat, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Storage } from '../../ports/storage.ts'
import { bestName, CheckpointWriter, listCheckpoints, loadCheckpoint, startName } from '../../store/checkpoints.ts'
import { ledgerName } from '../../store/ledger.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { homeFolder } from './data-folder.ts'
import { folderStorage } from './storage.ts'

/** The link's name. _training/saved.py follows it too. */
const LINK = 'rescued'

/** What all runs of a data folder share. The files of one run have its id in their names. */
const SHARED = /^(identity\.key|swarm\.key|incarnation|index|environments|(addresses|bans|hosts|attributes-\w+)\.json)$/

/** The folders that may be large. They are copied after the checkpoint, so that they cannot take its room. */
const BULKY = /^(snapshots|records|swarm|replaced|demonstrations|metrics)\//

/** Creates a rescue folder for `run` of `folder`, lets `save` write into it, and returns its path. Fails with `storage` if no place works. */
export async function rescue(folder: string, run: string, save: (storage: Storage) => Promise<void>): Promise<string> {
  const names = await namesOfRun(folder, digitsOf(run))
  const problems: string[] = []
  for (const place of [join(homeFolder(), '.grapevine'), tmpdir()]) {
    let made: string | undefined
    try {
      await mkdir(place, { recursive: true, mode: 0o700 })
      made = await mkdtemp(join(place, 'grapevine-rescued-'))
      await copy(folder, made, [...names.filter((name) => !BULKY.test(name)), bestName(digitsOf(run)), startName(digitsOf(run))])
      await save(folderStorage(made))
    } catch (error) {
      problems.push(`${place} (${(error instanceof GrapevineError && error.data.reason) || messageOf(error)})`)
      if (made !== undefined) await rm(made, { recursive: true, force: true }).catch(() => undefined)
      continue
    }
    // Without the link, the message that names the rescue folder is the way to it.
    await symlink(made, join(folder, LINK), 'junction').catch(() => undefined)
    const bulky = names.filter((name) => BULKY.test(name))
    await copy(folder, made, bulky)
    return made
  }
  throw new GrapevineError('storage', 'local', `It could not be saved in ${problems.join(' or ')} either.`)
}

/** The rescue folder that holds a later checkpoint than `folder`, or null. With `run`, a prefix of an id, it must hold that run. */
export async function rescueOf(folder: string, run = ''): Promise<string | null> {
  const target = await readlink(join(folder, LINK)).catch(() => null)
  if (target === null) return null
  const rescued = resolve(folder, target)
  const saved = await listCheckpoints(folderStorage(rescued)).catch(() => [])
  return saved.some((file) => file.run.startsWith(digitsOf(run))) ? rescued : null
}

/**
 * Copies a rescued checkpoint back into `folder`, if there is one. The rescue folder is left as it is. Fails with `storage`, so that no
 * peer continues from an older checkpoint unnoticed.
 */
export async function bringBack(folder: string): Promise<void> {
  const rescued = await rescueOf(folder)
  try {
    if (rescued !== null) await copyBack(folderStorage(rescued), rescued, folderStorage(folder))
    if ((await readlink(join(folder, LINK)).catch(() => null)) !== null) await rm(join(folder, LINK), { force: true })
  } catch (error) {
    const message = `The last checkpoint of ${folder} is in ${rescued}, and cannot be copied back. ${messageOf(error)} To continue where it is, give ${flag('data-dir', rescued ?? folder)}.`
    throw new GrapevineError('storage', 'local', message, { folder, rescued })
  }
}

async function copyBack(from: Storage, rescued: string, to: Storage): Promise<void> {
  const { name, facts } = await loadCheckpoint(from, rescued)
  for (const other of [bestName(digitsOf(facts.run)), ledgerName(facts.run)]) {
    const bytes = await from.read(other)
    if (bytes !== null) await to.write(other, bytes)
  }
  await new CheckpointWriter(to, facts.run).add((await from.read(name))!)
}

/** The names in `folder` that the run needs, apart from its checkpoints and their exports. */
async function namesOfRun(folder: string, digits: string): Promise<string[]> {
  const listed = (name: string): Promise<string[]> => readdir(join(folder, name)).catch(() => [])
  const names: string[] = []
  for (const name of await listed('')) {
    if (SHARED.test(name)) names.push(name)
    else if (!['checkpoints', 'exports', LINK].includes(name))
      names.push(...(await listed(name)).filter((inner) => inner.includes(digits)).map((inner) => `${name}/${inner}`))
  }
  return names
}

/** Leaves out what cannot be copied, because the checkpoint is worth saving without it. */
async function copy(from: string, to: string, names: readonly string[]): Promise<void> {
  for (const name of names) {
    if ((await stat(join(from, name)).catch(() => null)) === null) continue
    await cp(join(from, name), join(to, name), { recursive: true, dereference: true }).catch(() =>
      rm(join(to, name), { recursive: true, force: true }),
    )
  }
}

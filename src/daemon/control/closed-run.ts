/**
 * Keeps a closed run closed. The data folder remembers each run's swarm key and allow-list, and they apply whenever a peer takes part in
 * that run again. A key or list that the user gives replaces the remembered one, and only `--open-swarm` drops them.
 *
 * The key is needed before the first connection, so `withRememberedAccess` looks ahead to the run that the command will take up. A peer
 * that joins learns its run only later, so `keepClosed` has the last word, before the peer serves anything.
 *
 * Fails with `swarm_key_file` or `allow_file` if a remembered file cannot be used, and with `usage` if the run cannot stay closed.
 */
import { isAbsolute, relative, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { languageAt } from '../../network/links/probe.ts'
import { expectedRun } from '../../peer/joining/obtain.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { Storage } from '../../ports/storage.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { type Closure, closureName, loadClosure, OPEN, saveClosure } from '../../store/closure.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { readAllowList, swarmKeyOf } from './access-files.ts'

/** Adds the key and the allow-list of the run that `settings` take up in `folder`, where the user gave none. */
export async function withRememberedAccess(settings: PeerSettings, folder: string, signal?: AbortSignal): Promise<PeerSettings> {
  if (settings.opensSwarm) return settings
  const run = await expectedRun(settings, folderStorage(folder), folder)
  if (run === null) return settings
  if (run.isResumed || !('join' in settings.run)) return closedBy(await missingAccess(settings, folder, run.id), settings)
  const swarmKey = (await rememberedAccess(folder, run.id))?.swarmKey ?? null
  if (swarmKey === null || settings.swarmKey !== null) return settings
  // The addresses may lead to another, open run by now, which the old key must not make unreachable.
  const heard = await Promise.all(settings.run.join.map((address) => languageAt(address, systemClock, ...(signal ? [signal] : []))))
  const isClosed = heard.includes('private') || heard.every((language) => language === 'silent')
  return isClosed ? closedBy({ swarmKey, allow: null }, settings) : settings
}

/** Remembers how `run` is closed. Returns the settings with the run's allow-list, which the caller must enforce if it is new. */
export async function keepClosed(given: PeerSettings, storage: Storage, folder: string, run: string): Promise<PeerSettings> {
  const missing = given.opensSwarm ? OPEN : await missingAccess(given, folder, run)
  if (missing.swarmKey !== null) {
    const message = `This run was closed with a swarm key when this peer last took part, and the peer that it joined now has none. Start that peer with the key. ${toOpen()}`
    throw new GrapevineError('usage', 'local', message)
  }
  const settings = await closedBy(missing, given)
  // A file inside the data folder is stored by its relative path, so that the folder can be moved.
  const closure = withPaths(settings, (path) => {
    const inside = relative(folder, path)
    return inside.startsWith('..') || isAbsolute(inside) ? resolve(path) : inside
  })
  if (!isDeepStrictEqual(closure, await loadClosure(storage, run))) await saveClosure(storage, run, closure)
  return settings
}

/** The remembered key and allow-list of `run`, with absolute paths. Null if their record is damaged. */
export async function rememberedAccess(folder: string, run: string): Promise<Closure | null> {
  const closure = await loadClosure(folderStorage(folder), run)
  return closure && withPaths(closure, (path) => resolve(folder, path))
}

/** The parts of the run's closure that `settings` lack. */
async function missingAccess({ swarmKey, allow }: PeerSettings, folder: string, run: string): Promise<Closure> {
  const remembered = await rememberedAccess(folder, run)
  if (remembered !== null) return { swarmKey: swarmKey ? null : remembered.swarmKey, allow: allow ? null : remembered.allow }
  if (swarmKey !== null || allow !== null) return OPEN
  const message = `${resolve(folder, closureName(run))} says who may join this run, and is damaged. Give the run's ${flag('swarm-key')} or ${flag('allow')} again. ${toOpen()}`
  throw new GrapevineError('usage', 'local', message)
}

/** Adds a remembered closure to the settings, once its files have proved readable. */
async function closedBy({ swarmKey, allow }: Closure, settings: PeerSettings): Promise<PeerSettings> {
  if (swarmKey === null && allow === null) return settings
  if (allow !== null && settings.hosts !== undefined) {
    const message = `This run is closed by the allow-list ${allow}, which cannot list the peers that ${flag('hosts')} will launch. To drop the list, add ${flag('open-swarm', true)}; a swarm key then closes a run on other machines.`
    throw new GrapevineError('usage', 'local', message)
  }
  await swarmKeyOf(swarmKey).catch(unusable('a swarm key', 'swarm-key'))
  if (allow !== null) await readAllowList(allow).catch(unusable('an allow-list', 'allow'))
  return { ...settings, swarmKey: swarmKey ?? settings.swarmKey, allow: allow ?? settings.allow, trust: true }
}

function unusable(what: string, name: string): (error: GrapevineError) => never {
  return ({ code, message, data }) => {
    const advice = `Restore that file, or name its new place with ${flag(name)}. ${toOpen()}`
    throw new GrapevineError(code, 'local', `This run is closed by ${what}. ${message} ${advice}`, data)
  }
}

function toOpen(): string {
  return `To open the run on purpose, add ${flag('open-swarm', true)}.`
}

function withPaths({ swarmKey, allow }: Closure, changed: (path: string) => string): Closure {
  return { swarmKey: swarmKey !== null && 'file' in swarmKey ? { file: changed(swarmKey.file) } : swarmKey, allow: allow && changed(allow) }
}

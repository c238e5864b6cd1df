/**
 * Loads custom environments: a module file or a Python environment that the local user named, never one that a peer named. An environment's
 * version is a digest of its files, so only peers with identical files train together.
 */

import { realpathSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { earlierDigests, fileDigest } from '../../../envs/files/digest.ts'
import { registerModule } from '../../../envs/module/module.ts'
import { moduleVersion } from '../../../envs/module/version.ts'
import { asProgram } from '../../../envs/python/life/instances.ts'
import { chooseTask } from '../../../envs/python/tasks/choose.ts'
import { nameTask } from '../../../envs/python/tasks/names.ts'
import { namedSource } from '../../../envs/source.ts'
import type { EnvironmentSpec } from '../../../envs/types.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { onThrown } from '../../../util/thrown.ts'
import { readAgentFile, registerAgent } from '../agents/task.ts'
import { noteStack } from '../notes.ts'
import { keepPrintsApart } from './prints.ts'
import { importOwn, placeOf } from './sources.ts'
import { threadedVector } from './threaded/transport.ts'
import { usedFilesOf } from './used-files.ts'

/**
 * Reads, imports and registers the module, and returns its environment's id. Throws `environment_module` with the reason, or for a Python
 * environment whatever `chooseTask` throws. `options` are needed because a Python environment may not be creatable without them. `tried`
 * holds what an earlier check of the environment found.
 */
export async function loadOwnModule(
  path: string,
  options: Readonly<Record<string, unknown>> = {},
  tried: Pick<OwnModule, 'masked' | 'players' | 'goals'> = {},
  idSuffix?: string,
): Promise<{ readonly id: string; readonly module: OwnModule }> {
  if (namedSource(path)?.inPython) return chooseTask(path, options, idSuffix)
  if (namedSource(path)?.kind === 'program') return readAgentFile(path)
  const file = resolve(path)
  const own = digestOf(path, file)
  const { exported, files } = await imported(file)
  const others = files.slice(1)
  const nameOf = (other: string) => relative(dirname(realpathSync(file)), other).replaceAll('\\', '/')
  const version = moduleVersion(
    own,
    others.map((other) => `${nameOf(other)} ${digestOf(path, other)}`),
  )
  const sources = { used: usedFilesOf(file), earlierVersions: () => earlierVersions(file, others) }
  const module = { file, version, ...tried, ...(idSuffix && { idSuffix }) }
  return { id: registerModule(file, exported, version, tried.masked, { files: sources, ...knownOf(module) }, idSuffix), module }
}

/** Imports and registers, in this thread, a module that `loadOwnModule` has already read. */
export async function registerOwnModule(module: OwnModule): Promise<string> {
  const { file, version, masked } = module
  if (namedSource(file)?.inPython) return nameTask(module)
  if (namedSource(file)?.kind === 'program') return registerAgent({ file, version, ...(masked === undefined ? {} : { masked }) })
  return registerModule(file, (await imported(file)).exported, version, masked, knownOf(module), module.idSuffix)
}

function knownOf(module: OwnModule): Pick<EnvironmentSpec, 'inThreads' | 'players' | 'goals'> {
  return {
    inThreads: (job) => threadedVector(module, job),
    ...(module.masked === undefined ? {} : { players: module.players ?? 1, goals: module.goals }),
  }
}

async function imported(file: string): ReturnType<typeof importOwn> {
  keepPrintsApart()
  onThrown(noteStack)
  return asProgram(file, () => importOwn(file)).catch((error: unknown) => {
    throw amiss(file, `importing it threw "${messageOf(error)}"${placeOf(error)}.`)
  })
}

function digestOf(path: string, file: string): string {
  try {
    return fileDigest(file)
  } catch (error) {
    throw amiss(path, `it cannot be read (${messageOf(error)}).`)
  }
}

/**
 * The versions that earlier releases may have computed for the same files. Those releases hashed the bytes without normalising them, and
 * used the path separator of the creator's system.
 */
function earlierVersions(file: string, others: readonly string[]): readonly string[] {
  const own = earlierDigests(file)
  const imported = others.map((other) => ({ name: relative(dirname(file), other), digests: earlierDigests(other) }))
  const lists = ['/', '\\'].flatMap((slash) =>
    own.map((_, form) => imported.map(({ name, digests }) => `${name.replace(/[/\\]/g, slash)} ${digests[form]}`)),
  )
  return own.flatMap((digest) => lists.map((list) => moduleVersion(digest, list)))
}

function amiss(file: string, what: string): GrapevineError {
  return new GrapevineError('environment_module', 'local', `The module ${file} cannot serve as an environment: ${what}`, { file })
}

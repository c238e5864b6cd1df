/**
 * Collects the files and settings that hosts need to run the user's training loop. The hosts run the same script with the same arguments,
 * and the first `Swarm` object that the script creates joins the launcher's run (python/grapevine/_loop/launched.py). Files keep their
 * positions relative to the working directory. Throws `usage`.
 */
import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { SkippedFolders } from '../../envs/identity/files/counted.ts'
import { defaultPython } from '../../envs/python/command.ts'
import type { ProgramScript } from '../../ports/program.ts'
import { isLocal } from '../../settings/machines/hosts.ts'
import { localOf } from '../../settings/printed.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { caller, flag } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import { readRequirements } from '../setup/requirements.ts'
import { versionsIn } from '../setup/versions.ts'
import { inheritedFlags, type Task } from '../task.ts'
import { commonFolder, pathsBelow, slashed, sourceFiles } from '../tree.ts'
import { taskVariables } from '../variables.ts'

export async function scriptTask(settings: PeerSettings, script: ProgramScript): Promise<Task> {
  const { hosts = [], requirements } = settings
  const cwd = process.cwd()
  const files = filesOf(script, settings)
  const root = commonFolder([cwd, ...script.importRoots, ...files.map((path) => dirname(path))])
  const nameOf = (path: string) => slashed(relative(root, path))
  const apart = files.find((path) => isAbsolute(relative(root, path)))
  if (apart !== undefined)
    throw usageError(`${flag('hosts')} cannot copy ${apart} from another drive; keep the script's files on that of ${cwd}.`)
  if (process.platform === 'win32' && hosts.some(isLocal))
    throw usageError(`Windows cannot be a host of a script; leave localhost out of ${flag('hosts')}.`)
  // Rewrites an argument that names a copied file, also in the form `option=path`, to be relative to the working directory.
  const moved = (word: string) => {
    const [, option = '', path = ''] = /^([\w.-]+=)?(.*)$/s.exec(word)!
    return files.includes(resolve(path)) ? `${option}${slashed(isAbsolute(path) ? relative(cwd, path) : path)}` : word
  }
  const client = (await pathsBelow(script.client, '.')).filter(([name]) => name.endsWith('.py') && !name.startsWith('daemon/'))
  const local = localOf({ ...settings, engine: null, environmentOptions: {} }, false)
  return {
    paths: new Map(files.map((path) => [nameOf(path), path])),
    layout: { cwd: nameOf(cwd), importRoots: script.importRoots.map(nameOf), caller: caller() },
    variables: taskVariables(settings.envVars, script.sources),
    tooLarge: [],
    needsCheck: false,
    python: defaultPython(),
    isPythonGuessed: false,
    packages: { modules: script.packages, versions: versionsIn(defaultPython(), script.packages) },
    requirements: requirements === undefined ? null : await readRequirements(requirements),
    script: {
      words: script.words.map(moved),
      client: await sourceFiles(new Map(client.map(([name, path]) => [`lib/python/grapevine/${name}`, path]))),
      firstRank: (host) =>
        hosts
          .slice(
            0,
            hosts.findIndex(({ name }) => name === host),
          )
          .reduce((sum, { peers }) => sum + peers, 1),
    },
    flags: () => ({ ...inheritedFlags(settings, local), set: local.set }),
  }
}

function filesOf({ sources, data }: ProgramScript, { include, exclude }: PeerSettings): string[] {
  const skipped = new SkippedFolders()
  const missing = include.find((path) => !existsSync(path))
  if (missing !== undefined)
    throw usageError(`${flag('include')} names ${missing}, but there is nothing at ${resolve(missing)}; name a file or folder.`)
  const named = data.filter((path) => !skipped.hide(process.cwd(), slashed(relative('.', path))))
  const all = [...sources, ...named, ...include.flatMap((path) => skipped.filesAt(resolve(path)))]
  return all.filter((path) => !exclude.some((left) => join(path, sep).startsWith(join(resolve(left), sep))))
}

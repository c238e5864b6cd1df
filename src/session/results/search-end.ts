/**
 * The result of a hyperparameter search on the command line: the settings file that `export` adds, and what `start` writes into the data
 * folder when a search ends.
 */

import { mkdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { type Chosen, chosenCheckpoint, policyOfChosen, type RunRequest } from '../../daemon/results/run-policy.ts'
import { writeSettings } from '../../daemon/results/search-result.ts'
import { readArguments } from '../../envs/identity/arguments/arguments.ts'
import { isOwnTask } from '../../envs/identity/python-names.ts'
import { namedSource, sourceOf } from '../../envs/identity/source.ts'
import { figureOf, figureText } from '../../observe/figure.ts'
import { terminalSafe } from '../../observe/format.ts'
import { registerSavedNetwork } from '../../platform/node/own-network.ts'
import type { SearchValues } from '../../ports/search-space.ts'
import { exportPolicy } from '../../saved/export-policy.ts'
import { manifestOf, type SavedPolicy } from '../../saved/saved-policy.ts'
import { type Assigned, typedOptions } from '../../settings/assignments.ts'
import { environmentSet } from '../../settings/printed.ts'
import type { NamedHere } from '../../settings/search/result.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { commandLine } from '../../util/shell/command.ts'
import type { Io, Output } from '../io.ts'
import { withProgram } from '../program-words.ts'
import { hinted, warningsTo } from './hints.ts'
import { peerTable } from './peer-table.ts'
import { withProgress } from './progress.ts'

/** The winning settings, as `--json` prints them. */
export interface FoundSettings {
  /** The path of the settings file. */
  readonly settings: string
  readonly values: SearchValues
}

/** Writes the winning candidate's settings beside the exported policy at `out`. */
export async function settingsBeside(out: string, { checkpoint }: Chosen, policy: SavedPolicy, here: NamedHere): Promise<FoundSettings> {
  const manifest = manifestOf(checkpoint)
  const { id, version } = manifest.environment
  // Keep `--env` only if the run's own environment is custom. Otherwise the flag named an environment for evaluation, and not the
  // environment that the candidates trained in.
  const isCustom = sourceOf(id).joinFlag === '--env' || isOwnTask(id, version)
  const env = !isCustom || here.env === undefined ? undefined : namedSource(here.env)?.kind === 'python-id' ? here.env : resolve(here.env)
  const named = { env, network: here.network && resolve(here.network), options: readArguments(here.options) }
  return { settings: await writeSettings(out, manifest, policy, named), values: policy.searchCandidate!.values }
}

/**
 * The lines that report the winning settings and the command to train with them. `program` is the shell command that starts this program.
 */
export function settingsLines({ settings, values }: FoundSettings, program: string): string {
  const found = Object.entries(values).map(([name, value]) => `${name}=${value}`)
  const again = withProgram(`to train with them: ${commandLine(['start'], { config: settings })}`, program)
  return `wrote ${terminalSafe(settings)}: ${found.join(' ')}\n${terminalSafe(again)}\n`
}

export interface SearchResult extends FoundSettings {
  readonly best: Chosen
  /** The path of the exported policy. */
  readonly policy: string
}

/**
 * Chooses the winner of the search in `folder`, whose peer had these `settings` and has just stopped. Writes its policy and settings into a
 * new subfolder. Throws as `export` does.
 */
export async function concludeSearch(folder: string, settings: PeerSettings, err: Output, isQuiet = true): Promise<SearchResult> {
  const { modules, networkModule, environmentOptions: read } = settings
  // Convert the environment's options back to their `--set` form, because loading the policy parses them again, for a Python environment as
  // Python literals.
  const inPython = modules.some(({ file }) => namedSource(file)?.inPython)
  const options = typedOptions(environmentSet(read, inPython) as Assigned)
  const network = networkModule?.file
  const request = { path: folder, choice: { options }, network, fetchHosts: undefined, isFresh: true, warn: warningsTo(err) }
  const choose = (progress?: RunRequest['progress']): Promise<Chosen> => hinted(() => chosenCheckpoint('swarm', { ...request, progress }))
  const best = await (isQuiet ? choose() : withProgress(err, choose))
  const winner = await policyOfChosen(best, request)
  const policy = join(await newFolder(join(folder, 'search'), digitsOf(winner.facts.run)), 'policy.safetensors')
  const engine = await registerSavedNetwork(winner.facts.network, network ?? null)
  await exportPolicy(winner, 'safetensors', policy, { engine, played: null })
  return { best, policy, ...(await settingsBeside(policy, best, winner, { env: modules[0]?.file, network, options })) }
}

function resultEvent({ best: { score, peers }, policy, settings, values }: SearchResult): object {
  return { event: 'search_result', policy, settings, values, mean: score?.mean ?? null, episodes: score?.count ?? 0, peers }
}

export function resultLines(result: SearchResult, program: string): string {
  const { from, score } = result.best
  const tested = score ? `mean return ${figureText(figureOf(score))}` : 'its return is not known'
  return `wrote ${terminalSafe(result.policy)}: ${terminalSafe(from)}; ${tested}\n${settingsLines(result, program)}`
}

interface Shown {
  readonly json: boolean
  readonly quiet: boolean
  readonly program: string
}

/** Writes and prints the result. If that fails, the run still counts as done, and a warning ends with `advice` on how to get the result. */
export async function showResult(folder: string, settings: PeerSettings, advice: string, options: Shown, io: Io): Promise<void> {
  const { json, quiet, program } = options
  if (!json && !quiet) io.out.write('choosing the best candidate on fresh episodes\n')
  try {
    const result = await concludeSearch(folder, settings, io.err, json || quiet)
    io.out.write(
      json ? `${JSON.stringify(resultEvent(result))}\n` : (quiet ? '' : peerTable(result.best.peers)) + resultLines(result, program),
    )
  } catch (error) {
    const why = error instanceof GrapevineError ? error.message : `Choosing the winner threw "${messageOf(error)}".`
    const message = `The result of the search could not be written. ${why} Try again for ${advice}`
    if (json) io.out.write(`${JSON.stringify({ event: 'warning', code: 'search_result', message })}\n`)
    else io.err.write(`grapevine: ${terminalSafe(withProgram(message, program))}\n`)
  }
}

/** Creates the folder `NAME-1` in `parent`. If that exists, the next free number is used. */
async function newFolder(parent: string, name: string): Promise<string> {
  try {
    for (let number = 1; ; number++) {
      const path = join(parent, `${name}-${number}`)
      // A recursive mkdir returns undefined if the folder already existed.
      if ((await mkdir(path, { recursive: true })) !== undefined) return path
    }
  } catch (error) {
    throw new GrapevineError('storage', 'local', `Cannot write into ${parent}: ${messageOf(error)}.`, { path: parent })
  }
}

/**
 * The result of a hyperparameter search: how its candidates are compared, and the winner's settings file. No existing file is overwritten.
 */

import { readFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { Document, isCollection } from 'yaml'
import { privateOptions } from '../../envs/identity/privacy/arguments.ts'
import { count, mean } from '../../observe/format.ts'
import { writeNewFile } from '../../platform/node/system/new-file.ts'
import type { RunCheckpoint } from '../../saved/run-checkpoints.ts'
import type { SavedPolicy } from '../../saved/saved-policy.ts'
import { foundSettings, type NamedHere } from '../../settings/search/result.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { Manifest } from '../../wire/manifest.ts'

/**
 * The bounds on the episodes that each candidate plays. Ten episodes separate good candidates from bad, and a hundred is the default of
 * `eval`.
 */
const LEAST_EPISODES = 10
const MOST_EPISODES = 100

/**
 * To choose the winner, all candidates together play this share of the number of episodes that the peer trained on, within LEAST_EPISODES
 * and MOST_EPISODES per candidate. A slow environment would otherwise play for hours.
 */
const CHOOSING_SHARE = 0.5

/** The episodes that each of a search's `candidates` plays. Undefined for the policies of any other run. */
export function choosingEpisodes(candidates: readonly RunCheckpoint[]): number | undefined {
  if (!candidates.some(({ searchCandidate }) => searchCandidate)) return undefined
  const affordable = Math.floor((CHOOSING_SHARE * candidates[0]!.checkpoint.facts.episodes) / candidates.length)
  return Math.min(Math.max(affordable, LEAST_EPISODES), MOST_EPISODES)
}

/**
 * Writes the settings of the candidate `winner` beside its exported `policy`, as policy.settings.yaml. If that file has other contents, the
 * next free number is added to the name. A file with private arguments is readable only by its owner. Returns the path. Fails with `storage`.
 */
export async function writeSettings(policy: string, manifest: Manifest, winner: SavedPolicy, here: NamedHere): Promise<string> {
  const text = settingsText(manifest, winner, here)
  const bare = policy.replace(/(?<=.)[/\\]+$/, '')
  const stem = bare.slice(0, bare.length - extname(bare).length)
  for (let number = 1; ; number++) {
    const path = `${stem}.settings${number === 1 ? '' : `-${number}`}.yaml`
    try {
      await writeNewFile(path, text, Object.keys(privateOptions(manifest.environment)).length > 0)
      return path
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
        throw new GrapevineError('storage', 'local', `Cannot write the settings to ${path}: ${messageOf(error)}.`, { path })
      if ((await readFile(path, 'utf8').catch(() => null)) === text) return path
    }
  }
}

function settingsText(manifest: Manifest, { facts, searchCandidate }: SavedPolicy, here: NamedHere): string {
  const document = new Document(foundSettings(manifest, searchCandidate!.values, here), { aliasDuplicateObjects: false })
  for (const name of ['wrappers', 'network']) {
    const node = document.getIn(['set', name])
    if (isCollection(node)) node.flow = true
  }
  document.commentBefore = [
    ` For grapevine start --config. The search of run ${digitsOf(facts.run)} chose ${Object.keys(searchCandidate!.values).join(', ')}:`,
    ` the last values of its best member, whose mean return was ${mean(facts.returnMean)} after ${count(searchCandidate!.steps)} steps.`,
  ].join('\n')
  return document.toString({ lineWidth: 0 })
}

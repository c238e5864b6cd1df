/** The result of a search: how its members are compared, and the settings file of the one that won. No file of the user's is replaced here. */
import { readFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { Document, isCollection } from 'yaml'
import type { EvaluationOptions } from '../learn/evaluate/evaluate.ts'
import { count, mean } from '../observe/format.ts'
import { writeNewFile } from '../platform/node/system/new-file.ts'
import type { SavedPolicy, SwarmPolicies } from '../policies/files/saved-policy.ts'
import { foundSettings, type NamedHere } from '../settings/search/result.ts'
import { digitsOf } from '../store/numbered-files.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import type { Manifest } from '../wire/manifest.ts'

/** Episodes that each member plays: ten tell good from bad, and a hundred is what `eval` takes. */
const LEAST_EPISODES = 10
const MOST_EPISODES = 100

/** Share of the peer's training steps that choosing the winner may take, between those bounds: a slow environment would else play for hours. */
const CHOOSING_SHARE = 0.5

/** Of episodes on which no member learned or was scored. */
const CHOOSING_SEED = 1

/** How all members that a folder knows are played. */
export function choosingPlay({ members, peers }: SwarmPolicies): EvaluationOptions {
  const players = peers.reduce((sum, { policies }) => sum + policies.length, members.length)
  const affordable = Math.floor((CHOOSING_SHARE * (members[0]?.checkpoint?.episodes ?? 0)) / Math.max(1, players))
  return { episodes: Math.min(Math.max(affordable, LEAST_EPISODES), MOST_EPISODES), deterministic: false, seed: CHOOSING_SEED }
}

/**
 * Writes the settings of `winner`, a member, beside its exported `policy`: as policy.settings.yaml, or under the next free number where that holds
 * something else. Returns the path. Fails with `storage`.
 */
export async function writeSettings(policy: string, manifest: Manifest, winner: SavedPolicy, here: NamedHere): Promise<string> {
  const text = settingsText(manifest, winner, here)
  const bare = policy.replace(/(?<=.)[/\\]+$/, '')
  const stem = bare.slice(0, bare.length - extname(bare).length)
  for (let number = 1; ; number++) {
    const path = `${stem}.settings${number === 1 ? '' : `-${number}`}.yaml`
    try {
      await writeNewFile(path, text, false)
      return path
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
        throw new GrapevineError('storage', 'local', `Cannot write the settings to ${path}: ${messageOf(error)}.`, { path })
      if ((await readFile(path, 'utf8').catch(() => null)) === text) return path
    }
  }
}

function settingsText(manifest: Manifest, { facts, searchMember }: SavedPolicy, here: NamedHere): string {
  const document = new Document(foundSettings(manifest, searchMember!.values, here), { aliasDuplicateObjects: false })
  for (const name of ['wrappers', 'network']) {
    const node = document.getIn(['set', name])
    if (isCollection(node)) node.flow = true
  }
  document.commentBefore = [
    ` For grapevine start --config. The search of run ${digitsOf(facts.run)} chose ${Object.keys(searchMember!.values).join(', ')}:`,
    ` the last values of its best member, whose mean return was ${mean(facts.returnMean)} after ${count(searchMember!.steps)} steps.`,
  ].join('\n')
  return document.toString({ lineWidth: 0 })
}

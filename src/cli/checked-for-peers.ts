/** What `envs --check` says about a run of this environment on several machines: the files that peers compare, and what could part them. */

import { listFiles } from '../envs/files/listing.ts'
import type { FileChoice } from '../envs/files/used.ts'
import { refusal } from '../envs/grants.ts'
import type { Options } from '../envs/options.ts'
import { otherHashSeeds } from '../envs/python/life/spawn-options.ts'
import { newRunOptions } from '../envs/python/tasks/atari.ts'
import { findEnvironment } from '../envs/registry.ts'
import type { Play } from '../envs/sample/play.ts'
import { coverageText, hashOrderText, uncomparedText } from '../envs/sample/texts.ts'
import { recordSample } from '../envs/sample/trials.ts'
import { sourceOf } from '../envs/source.ts'
import { listedFolders, tooLargeText } from '../platform/node/modules/listed-folders.ts'
import { likelyVariables } from '../platform/node/modules/variables.ts'
import { samplePlayer } from '../platform/node/threads/sample-thread.ts'
import type { Rehearsed } from '../platform/node/threads/stage.ts'
import { flag } from '../util/advice.ts'
import { messageOf } from '../util/errors.ts'
import { listed } from '../util/listed.ts'

/** The other hash seeds with which a Python environment is played. A set of two strings keeps its order with half of all seeds. */
const HASH_SEEDS = 4

export interface Checked {
  /** The files' names. A built-in or installed environment has none. */
  readonly files: readonly string[]
  readonly notes: readonly string[]
}

interface Sampling {
  /** The run's number of instances, if the user gave one. */
  readonly instances: number | undefined
  /** Makes the sample's first play in a process that has imported the environment already. */
  readonly first: (() => Promise<Play>) | undefined
}

/** Passes on the errors of `listFiles`. */
export async function checkedForPeers(environment: Rehearsed, choice: FileChoice, { instances, first }: Sampling): Promise<Checked> {
  const { id, options } = environment
  if (sourceOf(id).kind === 'builtin') return { files: listedNames(id, options, choice), notes: [] }
  const used = findEnvironment(id, options).files?.used(options) ?? null
  const folders = listedFolders(used, choice)
  const files = new Set([...listedNames(id, options, choice), ...folders.read])
  const variables = likelyVariables(used === null ? [] : [used.named, ...used.modules.map(({ path }) => path)])
  const ofVariables = `Its source names the ${variables.length === 1 ? 'variable' : 'variables'} ${listed(variables)}; hosts get this machine's values only with ${flag('env-vars', variables.join(','))}.`
  const refused = refusal('sample', { instances, options })
  const ofSample = refused
    ? [uncomparedText(id, `${refused}, so it gets no actions for a comparison`)]
    : await sampleNotes(environment, first)
  return {
    files: [...files],
    notes: [...ofSample, ...folders.tooLarge.map(tooLargeText), ...(variables.length === 0 ? [] : [ofVariables])],
  }
}

function listedNames(id: string, options: Options, choice: FileChoice): string[] {
  return listFiles(findEnvironment(id, options), options, choice)?.files.digests.map(([name]) => name) ?? []
}

/** Records a sample as a run's creator would. */
async function sampleNotes({ id, options, module }: Rehearsed, first: Sampling['first']): Promise<string[]> {
  const player = samplePlayer(module === undefined ? [] : [module], { id, options: newRunOptions(id, options), use: { role: 'check' } })
  try {
    const { play, byHashSeed } = await recordSample(
      (sample, hashSeed) => (sample === null && first ? first() : player(sample, hashSeed)),
      sourceOf(id).inPython ? otherHashSeeds(HASH_SEEDS) : [],
      first !== undefined,
    )
    return [byHashSeed && hashOrderText(id, byHashSeed, play), coverageText(id, play)].filter((note) => note !== null)
  } catch (error) {
    return [uncomparedText(id, `a further instance could not be played (${messageOf(error).replace(/\.$/, '')})`)]
  }
}

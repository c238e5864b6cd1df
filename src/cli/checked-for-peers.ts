/** What `envs --check` says about a run of this environment on several machines: the files that peers compare, and what could part them. */

import type { Options } from '../envs/contract/options/options.ts'
import type { FileChoice } from '../envs/contract/used-files.ts'
import { listFiles } from '../envs/identity/files/listing.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { listedFolders, tooLargeText } from '../envs/loading/listed-folders.ts'
import { likelyVariables } from '../envs/loading/variables.ts'
import { findEnvironment } from '../envs/registry.ts'
import type { Rehearsal } from '../envs/rehearsal/rehearsal.ts'
import { coverageText, hashOrderText, uncomparedText } from '../envs/rehearsal/sample/texts.ts'
import { flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'

export interface Checked {
  /** The files' names. A built-in or installed environment has none. */
  readonly files: readonly string[]
  readonly notes: readonly string[]
}

/** Passes on the errors of `listFiles`. */
export function checkedForPeers(id: string, options: Options, choice: FileChoice, rehearsal: Rehearsal | null): Checked {
  if (sourceOf(id).kind === 'builtin') return { files: listedNames(id, options, choice), notes: [] }
  const { files: used = null, sample = 'its rehearsal failed' } = rehearsal ?? {}
  const folders = listedFolders(used, choice)
  const files = new Set([...listedNames(id, options, choice), ...folders.read])
  const variables = likelyVariables(used === null ? [] : [used.named, ...used.modules.map(({ path }) => path)])
  const ofVariables = `Its source names the ${variables.length === 1 ? 'variable' : 'variables'} ${listed(variables)}; hosts get this machine's values only with ${flag('env-vars', variables.join(','))}.`
  const ofSample =
    typeof sample === 'string'
      ? [uncomparedText(id, sample)]
      : [sample.byHashSeed && hashOrderText(id, sample.byHashSeed, sample.play), coverageText(id, sample.play)].filter(
          (note) => note !== null,
        )
  return {
    files: [...files],
    notes: [...ofSample, ...folders.tooLarge.map(tooLargeText), ...(variables.length === 0 ? [] : [ofVariables])],
  }
}

function listedNames(id: string, options: Options, choice: FileChoice): string[] {
  return listFiles(findEnvironment(id, options), options, choice)?.files.digests.map(([name]) => name) ?? []
}

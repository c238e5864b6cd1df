/** The work of `envs --check`: a thorough rehearsal, and the check of the environment's contract. */

import { hasIndex } from '../envs/contract/options/indexed.ts'
import type { Options } from '../envs/contract/options/options.ts'
import type { FileChoice } from '../envs/contract/used-files.ts'
import { namedSource, sourceOf } from '../envs/identity/source.ts'
import { loadOwnModule } from '../envs/loading/own-module.ts'
import { newRunOptions } from '../envs/python/tasks/atari.ts'
import { GLOBAL_RANDOM_TEXT } from '../envs/rehearsal/check/findings.ts'
import { rehearse } from '../envs/rehearsal/rehearsal.ts'
import { exclusiveError, isolationText } from '../envs/rehearsal/texts.ts'
import { describeForRehearsal, endPreflight, tryModule } from '../platform/node/preflight/preflight.ts'
import type { Preflight } from '../platform/node/preflight/result.ts'
import { LOADING, rehearsing, slowPlays, ThreadStage } from '../platform/node/preflight/stage.ts'
import { checkedForPeers } from './checked-for-peers.ts'
import { CHECK_STAGE_MS } from './limits.ts'

/** The number of instances in the check. Most algorithms step this many at once, which spreads the cost of a call to another process. */
const CHECK_ROWS = 8

/** The other hash seeds with which a Python environment is played. A set of two strings keeps its order with half of all seeds. */
const HASH_SEEDS = 4

interface Check extends FileChoice {
  /** The value of --env. */
  readonly env: string
  readonly options: Options
  /** The run's number of instances, if the user gave one. */
  readonly instances: number | undefined
}

/** `say` gets a sentence for each part that takes long. Passes on the errors of loading the environment. */
export async function checkedEnvironment(
  check: Check,
  say: (sentence: string) => void,
): Promise<Preflight & { readonly files?: readonly string[] }> {
  const { env, instances = CHECK_ROWS } = check
  const source = namedSource(env)
  const progress = slowPlays(env, say)
  let stage: ThreadStage | undefined
  try {
    progress.doing(LOADING)
    const tried =
      source === null || source.inPython ? null : await tryModule(env, check.options, { limitMs: CHECK_STAGE_MS, rehearses: true })
    const examined = (count: number) => stage!.thread().call('examine', ...stage!.subject(), count)
    if (tried !== null && tried.problems.length > 0) {
      stage = new ThreadStage(env, { id: tried.id, options: check.options }, CHECK_STAGE_MS)
      const found = await examined(1).catch(() => tried)
      return found.problems.length > 0 ? found : tried
    }
    if (source?.inPython && instances > 1) await describeForRehearsal(env, check.options)
    const { id, module } = source === null ? { id: env } : await loadOwnModule(env, check.options, tried?.isRemote && { isRemote: true })
    const options = newRunOptions(id, check.options)
    stage = new ThreadStage(env, { id, options, module }, CHECK_STAGE_MS)
    const isCompared = sourceOf(id).kind !== 'builtin'
    const how = rehearsing(
      { id, options, module },
      { depth: 'thorough', hasSeveral: instances > 1, isCompared, hashSeeds: HASH_SEEDS, doing: progress.doing },
    )
    // If a single instance fails, the check of the contract says more about that.
    const rehearsal = await rehearse(stage, how).catch(() => null)
    if (rehearsal?.sharing === 'exclusive')
      return { id, problems: [exclusiveError(id, rehearsal.clash!, how.canIsolate, hasIndex(options)).message], masked: false }
    const isIndependent = rehearsal?.sharing === 'independent'
    if (!isIndependent) await stage.clear()
    progress.doing('its steps are compared with the contract')
    const found = await examined(isIndependent ? Math.min(instances, CHECK_ROWS) : 1)
    if (found.problems.length > 0) return found
    const { files, notes } = checkedForPeers(id, check.options, check, rehearsal)
    const ofSharing = [
      rehearsal && how.canIsolate && isolationText(id, rehearsal),
      rehearsal?.randomness === 'global' && GLOBAL_RANDOM_TEXT,
    ]
    return { ...found, files, advice: [...ofSharing.filter((note) => typeof note === 'string'), ...(found.advice ?? []), ...notes] }
  } finally {
    progress.end()
    await Promise.all([stage?.clear(), endPreflight()])
  }
}

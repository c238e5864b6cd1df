/**
 * Environments in Python under ids such as `gym:CartPole-v1` and `gym:ALE/Pong-v5`. They are stepped in Python children; the children,
 * their lives and deaths are hidden behind the same synchronous calls as everywhere.
 */

import { GrapevineError } from '../../util/errors.ts'
import { isPettingZooId } from '../pettingzoo-names.ts'
import { gymnasiumId, sourceOf } from '../source.ts'
import type { EnvironmentSpec } from '../types.ts'
import { WorkerVector } from '../workers/vector.ts'
import { Bridge } from './bridge.ts'
import { bridgedOpponents } from './opponents.ts'
import { type BridgePlan, planBridge } from './plan.ts'
import { BridgeSingle } from './single.ts'
import { isGame } from './tasks/atari.ts'
import { type Description, describe, isDescribed, measuredCost } from './tasks/description.ts'
import { GYMNASIUM_VERSION, taskOf } from './tasks/names.ts'
import { type BridgeOptions, DRAWING, readBridgeOptions } from './tasks/options.ts'
import { pythonSources } from './tasks/sources.ts'

type Options = Readonly<Record<string, unknown>>

/**
 * The entry of a `gym:` id; `options` are those that the environment will be made with. Python is asked only when a fact such as `threshold` is
 * read or an environment is made: within the option startTimeoutMs, the caller waiting, once for each task. Throws
 * `unknown_environment` for an id that cannot be one.
 */
export function gymEnvironment(id: string, options: Options): EnvironmentSpec {
  const known = taskOf(id)
  if (known === null)
    throw new GrapevineError(
      'unknown_environment',
      'local',
      `"${id}" names no Gymnasium environment; write it as gym:CartPole-v1 or gym:ALE/Pong-v5, with its version.`,
      { id },
    )
  const { maxEpisodeSteps: _, ...rest } = options
  // How it is drawn changes nothing of what it is, but some cannot be made without being told.
  const described = (own: BridgeOptions): Description => {
    const { render_mode: mode, ...others } = own.arguments
    if (mode !== DRAWING || isDescribed(known.task, own)) return describe(known.task, own)
    try {
      return describe(known.task, { ...own, arguments: others })
    } catch {
      return describe(known.task, own)
    }
  }
  const facts = (): Description => described(readBridgeOptions(id, rest))
  const plan = (worlds: number, given: Options, maxEpisodeSteps: number | null, autoreset: boolean): BridgePlan => {
    const own = readBridgeOptions(id, given)
    return planBridge({ id, task: known.task, options: own, description: described(own), maxEpisodeSteps, autoreset }, worlds)
  }
  return {
    id,
    version: known.version,
    description: 'an environment of Gymnasium, stepped in Python',
    get threshold() {
      return facts().threshold
    },
    get maxEpisodeSteps() {
      return facts().maxEpisodeSteps
    },
    get agents() {
      return facts().agents
    },
    get players() {
      // Gymnasium registers no games, so Python need not be started to ask.
      return known.version === GYMNASIUM_VERSION && !isPettingZooId(id) ? 1 : (facts().players ?? 1)
    },
    get unconventional() {
      return facts().unconventional
    },
    get goals() {
      // Python is not started only for this where the id is that of a built-in environment or an Atari game.
      return isGame(id) || sourceOf(gymnasiumId(id) ?? id).kind === 'builtin' ? undefined : facts().goals
    },
    get hidesTurns() {
      return facts().hidesTurns
    },
    get opponents() {
      return facts().opponents && bridgedOpponents(plan(1, rest, null, false))
    },
    get actionNames() {
      return facts().actionNames ?? undefined
    },
    get storedSpaces() {
      return facts().spaces ?? undefined
    },
    get unsaved() {
      return facts().unsaved
    },
    get resetMs() {
      const timed = facts().times?.resets.map(([wallMs]) => wallMs) ?? []
      return timed.length === 0 ? 0 : Math.min(...timed)
    },
    get stepCost() {
      return measuredCost(facts())
    },
    get drawn() {
      return facts().draws ? { render_mode: DRAWING } : undefined
    },
    files: pythonSources(known.task, (given) => described(readBridgeOptions(id, given))),
    make: (given) => new BridgeSingle(plan(1, given, null, false)),
    makeVector: (count, given, maxEpisodeSteps, tell) => new WorkerVector(new Bridge(plan(count, given, maxEpisodeSteps, true), tell)),
  }
}

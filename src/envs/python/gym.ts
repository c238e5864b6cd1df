/**
 * Python environments, with ids such as `gym:CartPole-v1` and `gym:ALE/Pong-v5`. They are stepped in Python child processes, but have the
 * same synchronous interface as all other environments; starting and restarting those processes is hidden.
 */

import { inflateSync } from 'node:zlib'
import { assignment } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { ContentsWatch } from '../contents/contents.ts'
import { ValueBytesWatch } from '../contents/value-bytes.ts'
import { OFFSETS } from '../contract/options/offsets.ts'
import type { Options } from '../contract/options/options.ts'
import { TRIAL_EPISODES } from '../contract/options/trials.ts'
import type { HostedSpec } from '../host/spec.ts'
import { isPettingZooId } from '../identity/pettingzoo-names.ts'
import { GYMNASIUM_VERSION, taskOf } from '../identity/python-names.ts'
import { gymnasiumId, sourceOf } from '../identity/source.ts'
import { PythonChannels } from './channels.ts'
import { bridgedOpponents } from './opponents.ts'
import { type BridgePlan, planBridge } from './plan.ts'
import { PythonSingle } from './single.ts'
import { isGame } from './tasks/atari.ts'
import { describePadded, isDescribed } from './tasks/description.ts'
import { type Description, measuredCost, observationSpaceOf } from './tasks/form.ts'
import { type BridgeOptions, DRAWING, readBridgeOptions } from './tasks/options.ts'
import { pythonSources } from './tasks/sources.ts'

/**
 * The registry entry for a `gym:` id. `options` are those that the environment will be created with. Python is started only when a property
 * such as `threshold` is read or an environment is created. Python then describes the environment once for each set of options, which
 * blocks the caller for at most the option `startTimeoutMs`. Throws the error `unknown_environment` for a malformed id.
 */
export function gymEnvironment(id: string, options: Options): HostedSpec {
  const known = taskOf(id)
  if (known === null)
    throw new GrapevineError(
      'unknown_environment',
      'local',
      `"${id}" names no Gymnasium environment; write it as gym:CartPole-v1 or gym:ALE/Pong-v5, with its version.`,
      { id },
    )
  const { maxEpisodeSteps: _, ...rest } = options
  // The description has the spaces and other facts that Python reports. The render mode does not change these, so the description without a
  // render mode is tried first, because it may already be cached. An environment that cannot be created without a render mode is described
  // with the mode.
  const described = (given: BridgeOptions): Description => {
    // Offsets change no space that Python reports, and each further description would import the environment again.
    const { [OFFSETS]: _offsets, ...kept } = given.arguments
    const { rule: _rule, rests: _rests, ...own } = { ...given, arguments: kept }
    const { render_mode: mode, ...others } = own.arguments
    if (mode !== DRAWING || isDescribed(known.task, own)) return describePadded(known.task, own)
    try {
      return describePadded(known.task, { ...own, arguments: others })
    } catch {
      return describePadded(known.task, own)
    }
  }
  const facts = (): Description => described(readBridgeOptions(id, rest))
  const plan = (worlds: number, given: Options, maxEpisodeSteps: number | null, autoreset: boolean): BridgePlan => {
    const own = readBridgeOptions(id, given)
    const description = described(own)
    if (description.vector && own.keepsVariant) {
      const message = `Trials (${assignment(TRIAL_EPISODES)}) seed each environment separately, and ${id} is a vector environment; give a single one.`
      throw new GrapevineError('option', 'local', message, { id, option: TRIAL_EPISODES })
    }
    return planBridge({ id, task: known.task, options: own, description, maxEpisodeSteps, autoreset }, worlds)
  }
  return {
    id,
    version: known.version,
    description: 'an environment of Gymnasium, stepped in Python',
    get threshold() {
      return facts().threshold
    },
    get wrapperLimit() {
      return facts().wrapperLimit ?? null
    },
    get maxEpisodeSteps() {
      return facts().maxEpisodeSteps
    },
    get agents() {
      return facts().agents
    },
    get players() {
      // Gymnasium registers no turn-based games of two players, so Python need not be started to ask.
      return known.version === GYMNASIUM_VERSION && !isPettingZooId(id) ? 1 : (facts().players ?? 1)
    },
    get goals() {
      // Built-in environments and Atari games have no goals, so Python is not started to ask about their ids.
      return isGame(id) || sourceOf(gymnasiumId(id) ?? id).kind === 'builtin' ? undefined : facts().goals
    },
    get vector() {
      // Only a Python file can supply its own vector environment, so Python is not started to ask about a registered id.
      return 'file' in known.task ? facts().vector : undefined
    },
    // True if PettingZoo agents take turns although the metadata declares simultaneous moves, and self-play is not possible.
    get hidesTurns() {
      return facts().hidesTurns
    },
    get opponents() {
      return facts().opponents && bridgedOpponents(plan(1, rest, null, false))
    },
    get actionNames() {
      return facts().actionNames ?? undefined
    },
    get glimpse() {
      const { firstObservation } = facts()
      if (firstObservation === undefined) return undefined
      const observations = new Float32Array(Uint8Array.from(inflateSync(Buffer.from(firstObservation, 'base64'))).buffer)
      const space = observationSpaceOf(facts())
      const [watch, types] = [new ContentsWatch(space), new ValueBytesWatch(space)]
      watch.hear({ observations, terminated: Uint8Array.of(0), truncated: Uint8Array.of(0) })
      types.hear(observations)
      return { contents: watch.contents, valueBytes: types.valueBytes }
    },
    get firstOffsets() {
      return facts().firstOffsets
    },
    get storedSpaces() {
      return facts().spaces ?? undefined
    },
    // The wrappers inside the environment, such as NormalizeObservation, whose running statistics Grapevine cannot save.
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
    // The extra options with which the environment must be created in order to render.
    get drawn() {
      return facts().draws ? { render_mode: DRAWING } : undefined
    },
    files: pythonSources(known.task, (given) => described(readBridgeOptions(id, given))),
    make: (given) => new PythonSingle(plan(1, given, null, false)),
    inProcesses: (count, given, maxEpisodeSteps) => new PythonChannels(plan(count, given, maxEpisodeSteps, true)),
  }
}

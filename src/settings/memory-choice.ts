/**
 * Finds the settings that conflict with a recurrent layer (GRU). `--set memory` adds that layer, and so does `--set trialEpisodes`, which
 * joins several episodes into one trial through which the recurrent state lasts, as in RL².
 */

import { DEFAULT_ENGINE, ENGINES } from '../engines/capabilities.ts'
import { algorithmNamed, algorithmsWith } from '../learn/algorithms/registry.ts'
import { hasMemory, type TaskChoices } from '../learn/task.ts'
import { assignment, flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import type { GivenSettings } from './flags.ts'

/** Returns one sentence per conflict. */
export function memoryFaults(algorithm: string, choices: TaskChoices, given: GivenSettings, trials: boolean): readonly string[] {
  if (!hasMemory(choices))
    return trials
      ? [`Trials (${assignment('trialEpisodes')}) need a recurrent layer, and the network that is set has none; leave it out.`]
      : []
  const set = trials ? assignment('trialEpisodes') : assignment('memory')
  const share = given['share-experience']
  return [
    ...(algorithmNamed(algorithm).recurrent
      ? []
      : [
          `A recurrent layer (${set}) is for ${listed(algorithmsWith(({ recurrent }) => recurrent))}, and ${algorithm} cannot learn with one; choose one of those (${flag('algo')}), or leave it out.`,
        ]),
    ...(!ENGINES[given.engine ?? DEFAULT_ENGINE].recurrent || given.network !== undefined
      ? [
          `A recurrent layer (${set}) needs ${flag('engine', 'wasm')} and built-in layers; leave ${flag('engine')} and ${flag('network')} out, or drop ${set}.`,
        ]
      : []),
    ...(typeof share !== 'number'
      ? []
      : [`Experience of a recurrent network (${set}) cannot be shared; leave ${flag('share-experience')} out, or drop ${set}.`]),
  ]
}

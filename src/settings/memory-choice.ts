/** What a network with a memory (`--set memory`) cannot go with. */

import { DEFAULT_ENGINE, ENGINES } from '../engines/capabilities.ts'
import { hasMemory, type TaskChoices } from '../learn/presets/without-preset.ts'
import type { GivenSettings } from './flags.ts'

/** They learn from whole sequences of what their own policy did. */
const WITH_MEMORY: readonly string[] = ['a2c', 'ppo', 'impala']

/** One sentence each. */
export function memoryFaults(algorithm: string, choices: TaskChoices, given: GivenSettings): readonly string[] {
  if (!hasMemory(choices)) return []
  const share = given['share-experience']
  return [
    ...(WITH_MEMORY.includes(algorithm)
      ? []
      : [
          `A recurrent layer (--set memory) is for ${WITH_MEMORY.slice(0, -1).join(', ')} and ${WITH_MEMORY.at(-1)}, and ${algorithm} cannot learn with one; choose one of those (--algo), or leave it out.`,
        ]),
    ...(!ENGINES[given.engine ?? DEFAULT_ENGINE].recurrent || given.network !== undefined
      ? [
          "A recurrent layer (--set memory) needs --engine wasm and layers of Grapevine's own; leave --engine and --network out, or --set memory.",
        ]
      : []),
    ...(typeof share !== 'number'
      ? []
      : ['Experience of a network with a memory (--set memory) cannot be shared; leave --share-experience out, or --set memory.']),
  ]
}

/** The options of DeepSea-v0. */
import { MAX_DEEP_SEA_MAPPING, MAX_DEEP_SEA_SIZE } from '../../contract/limits.ts'
import type { NumberOption } from '../../contract/options/options.ts'

export const DEEP_SEA_OPTIONS = {
  size: { initial: 10, min: 2, max: MAX_DEEP_SEA_SIZE, whole: true, meaning: 'rows and columns, and steps of an episode' },
  mapping: { initial: 0, min: 0, max: MAX_DEEP_SEA_MAPPING, whole: true, meaning: 'seed of what the actions mean' },
} as const satisfies Readonly<Record<string, NumberOption>>

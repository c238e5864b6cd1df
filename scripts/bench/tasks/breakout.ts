/** A MinAtar game under another name, so that no preset applies. */
import { makeEnv } from '../../../src/index.ts'

export const id = 'UntunedBreakout-v0'
export const threshold = 8
export const maxEpisodeSteps = 5_000
export const make = () => makeEnv('MinAtar/Breakout-v0')

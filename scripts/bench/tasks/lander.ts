/** LunarLander under another name, so that no preset applies. */
import { makeEnv } from '../../../src/index.ts'

export const id = 'UntunedLander-v0'
export const threshold = 200
export const maxEpisodeSteps = 1_000
export const make = () => makeEnv('LunarLander-v3')

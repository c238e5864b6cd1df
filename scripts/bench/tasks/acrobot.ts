/** Acrobot under another name, so that no preset applies. */
import { makeEnv } from '../../../src/index.ts'

export const id = 'UntunedAcrobot-v0'
export const threshold = -100
export const maxEpisodeSteps = 500
export const make = () => makeEnv('Acrobot-v1')

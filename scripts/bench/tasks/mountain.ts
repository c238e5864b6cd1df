/** MountainCarContinuous under another name, so that no preset applies. */
import { makeEnv } from '../../../src/index.ts'

export const id = 'UntunedMountain-v0'
export const threshold = 90
export const maxEpisodeSteps = 999
export const make = () => makeEnv('MountainCarContinuous-v0')

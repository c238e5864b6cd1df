/** Pendulum under another name, so that no preset applies. */
import { makeEnv } from '../../../src/index.ts'

export const id = 'UntunedPendulum-v0'
export const threshold = -250
export const maxEpisodeSteps = 200
export const make = () => makeEnv('Pendulum-v1')

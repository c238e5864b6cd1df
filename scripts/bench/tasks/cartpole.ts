/** CartPole under another name, so that no preset applies. */
import { makeEnv } from '../../../src/index.ts'

export const id = 'Untuned-v0'
export const threshold = 475
export const maxEpisodeSteps = 500
export const make = () => makeEnv('CartPole-v1')

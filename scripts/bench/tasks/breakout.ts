/** A MinAtar game under another name, so that no preset applies. It imports only the games, because every shard loads it. */
import { MINATAR } from '../../../src/envs/builtin/minatar/specs.ts'

export const id = 'UntunedBreakout-v0'
export const threshold = 8
export const maxEpisodeSteps = 5_000
export const make = () => MINATAR.find((game) => game.id === 'MinAtar/Breakout-v0')!.make({})

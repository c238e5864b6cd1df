/** The game classes by name. They are kept apart from their descriptions so that a browser tab can load them only when a run needs one. */
import { AsterixRows } from './asterix.ts'
import { BreakoutRows } from './breakout.ts'
import { FreewayRows } from './freeway.ts'
import type { GridRows, GridSettings } from './grid-rows.ts'
import { SeaquestRows } from './seaquest.ts'
import { SpaceInvadersRows } from './space-invaders.ts'

const GAMES = {
  Asterix: AsterixRows,
  Breakout: BreakoutRows,
  Freeway: FreewayRows,
  Seaquest: SeaquestRows,
  SpaceInvaders: SpaceInvadersRows,
}

export type GameName = keyof typeof GAMES

export function makeGame(name: GameName, count: number, settings: GridSettings): GridRows {
  return new GAMES[name](count, settings)
}

/**
 * Whether an environment is a game is decided when a run is created. Version 0.1.0 knew no games, so it trained a module with `players` and
 * `info.player` as one agent, and its runs and policies stay that way.
 */
import type { StatedEnvironment } from '../../ports/files.ts'
import { GrapevineError } from '../../util/errors.ts'
import { takesTurns } from '../registry.ts'
import { sourceOf } from '../source.ts'
import { ONE_AGENT } from './turns.ts'

type Options = Readonly<Record<string, unknown>>

/** `options`, with which the environment of a run or policy is created here, and `ONE_AGENT` where it would be taken for a game and was none there. */
export function asTrained({ id, players }: Pick<StatedEnvironment, 'id' | 'players'>, options: Options): Options {
  return players === undefined && sourceOf(id).kind === 'module' && isTakenForGame(id, options)
    ? { ...options, [ONE_AGENT]: true }
    : options
}

function isTakenForGame(id: string, options: Options): boolean {
  try {
    return takesTurns(id, options)
  } catch (error) {
    if (error instanceof GrapevineError && error.code === 'game') return true
    throw error
  }
}

/** One sentence where a run is such a one. */
export function oneAgentTexts(stated: StatedEnvironment): string[] {
  if (asTrained(stated, stated.options)[ONE_AGENT] === undefined) return []
  return [
    `${stated.id} has players that take turns, but this run was created without self-play, so it goes on training as one agent. For self-play, start a new run.`,
  ]
}

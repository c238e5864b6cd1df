/**
 * Keeps stored runs single-agent: whether an environment is a game is fixed when a run is created. A game has two players who take turns, and
 * is trained by self-play. Version 0.1.0 had no games, so it trained a JavaScript environment with `players` and `info.player` as one
 * agent, and its runs and policies stay that way. The same holds for version 0.2.0 with a PettingZoo game that declares
 * `is_parallelizable`, whose players it moved simultaneously.
 */
import type { StatedEnvironment } from '../../../ports/files.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { ONE_AGENT } from '../../contract/options/internal.ts'
import type { Options } from '../../contract/options/options.ts'
import type { EnvironmentSpec } from '../../contract/types.ts'
import { sourceOf } from '../../identity/source.ts'
import { takesTurns } from '../../registry.ts'
import { inOrderOf } from './spaces.ts'

/**
 * The options for recreating the environment of a run or policy. Adds the option `ONE_AGENT`, which turns self-play off, if the environment
 * would now be detected as a game but was not trained as a game. Also adds the options that put the keys of Dict spaces in the order of
 * training.
 */
export function asTrained({ id, players, spaces }: Pick<StatedEnvironment, 'id' | 'players' | 'spaces'>, options: Options): Options {
  const { kind, inPython } = sourceOf(id)
  const isOneAgent = players === undefined && (kind === 'module' || inPython) && isTakenForGame(id, options)
  return inOrderOf(spaces, id, isOneAgent ? { ...options, [ONE_AGENT]: true } : options)
}

function isTakenForGame(id: string, options: Options): boolean {
  try {
    return takesTurns(id, options)
  } catch (error) {
    if (error instanceof GrapevineError && error.code === 'game') return true
    throw error
  }
}

/** A warning if a run does not treat a turn-based environment as a game, otherwise an empty list. */
export function oneAgentTexts(stated: StatedEnvironment, environment: EnvironmentSpec): string[] {
  if (sourceOf(stated.id).inPython) {
    const isOneAgent = stated.players === undefined && environment.players === 2
    return isOneAgent ? [`${atOnceText(stated.id)}. For self-play, start a new run.`] : []
  }
  if (asTrained({ ...stated, spaces: undefined }, stated.options)[ONE_AGENT] === undefined) return []
  return [
    `${stated.id} has players that take turns, but this run was created without self-play, so it goes on training as one agent. For self-play, start a new run.`,
  ]
}

/** For an environment that `hidesTurns`. */
export function hiddenTurnsText(id: string): string {
  return `${atOnceText(id)}, and some moves will be illegal. Self-play needs two players whose rewards sum to zero; otherwise apply all moves at the end of a cycle.`
}

function atOnceText(id: string): string {
  return `The agents of ${id} take turns, but its metadata has is_parallelizable, so this run moves them all at once`
}

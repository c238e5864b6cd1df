/**
 * Atari's games are learned from small grey screens (see atari.py), unless the creator chose otherwise: the manifest says so in an option, so that every
 * peer does the same, and that runs without it go on as they are.
 */

/** `--set env.atariPreprocessing=False` leaves the screens as they are. */
const ATARI = 'atariPreprocessing'

/** A lost life ends the episode for the learner, and each life begins with FIRE (see lives.py). */
const LIVES = { episodicLife: true, fireReset: true }

const GAMES = /^gym:(ALE\/[A-Za-z0-9]+(-v\d+)?|[A-Z][A-Za-z0-9]*NoFrameskip-v4)$/

/** What a run of `id` is created with, where its creator typed `options`. Those that name the preprocessing, as the saved settings of a run do, are complete. */
export function newRunOptions(id: string, options: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  if (!GAMES.test(id) || ATARI in options || 'obs_type' in options) return options
  return { ...LIVES, ...options, [ATARI]: true }
}

/** Whether `id` is one of Atari's games, whose presets they share. */
export function isGame(id: string): boolean {
  return GAMES.test(id)
}

export function isAtari(id: string, options: Readonly<Record<string, unknown>>): boolean {
  return GAMES.test(id) && options[ATARI] === true
}

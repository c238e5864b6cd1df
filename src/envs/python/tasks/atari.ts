/**
 * Atari games are preprocessed to small greyscale screens (see atari.py) unless the run's creator chose otherwise. The choice is stored as
 * an option in the run's shared settings, so all peers agree. A run that was created without the option keeps its unprocessed screens.
 */

/** The name of the option that turns the preprocessing on. `--set env.atariPreprocessing=False` leaves the screens as they are. */
const ATARI = 'atariPreprocessing'

/** A lost life ends the episode for the learner, and each life begins with FIRE (see lives.py). */
const LIVES = { episodicLife: true, fireReset: true }

const GAMES = /^gym:(ALE\/[A-Za-z0-9]+(-v\d+)?|[A-Z][A-Za-z0-9]*NoFrameskip-v4)$/

/**
 * Adds the default Atari preprocessing to the `options` of a new run of `id`. Options that already set the preprocessing, as a run's saved
 * settings do, are returned unchanged. So are the options of any other environment.
 */
export function newRunOptions(id: string, options: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  if (!GAMES.test(id) || ATARI in options || 'obs_type' in options) return options
  return { ...LIVES, ...options, [ATARI]: true }
}

/** Whether `id` is an Atari game. All Atari games share the same default hyperparameters. */
export function isGame(id: string): boolean {
  return GAMES.test(id)
}

export function isAtari(id: string, options: Readonly<Record<string, unknown>>): boolean {
  return GAMES.test(id) && options[ATARI] === true
}

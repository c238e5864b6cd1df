/** Options that Grapevine adds itself, and applies around an instance. */

/**
 * An internal option that makes an environment single-agent, whatever players it declares (upgrade-players.ts). It is never passed to the user's
 * code.
 */
export const ONE_AGENT = 'asOneAgent'

/** The option that makes instances rest. The space keeps it apart from an environment's arguments. */
export const RESTS = 'rests at ends'

/**
 * The name of an internal environment option. A peer may divide its environments among several threads (shards), and this option has the
 * index of one shard's first environment among all of the peer's. The name contains a space, so it cannot clash with a keyword argument.
 */
export const FIRST_ENVIRONMENT = 'first environment'

/** How often a peer sends and saves its run's ledger. All times are in milliseconds. */

/**
 * A peer repeats its report after this long for each running peer, so that every peer receives about one report in that time. The period
 * is at most REPORT_HEARTBEATS heartbeats, where reports are a small share of the traffic anyway.
 */
export const REPORT_PERIOD_PER_PEER_MS = 5_000
export const REPORT_HEARTBEATS = 40

/**
 * A peer looks whether it has a neighbour to ask after this long for each running peer, so that looking costs the same in any swarm. It
 * looks as often whether it has something to report, but at least every LONGEST_LOOK_MS.
 */
export const LOOK_PER_PEER_MS = 400
export const LONGEST_LOOK_MS = 4_000

/** The reports that a peer sends out of turn, as at a pause or a warning, and the messages that it takes from one other peer. */
export const OWN_REPORT_RATE = { perSecond: 0.1, burst: 4 }
export const NEWS_RATE = { perSecond: 1, burst: 20 }

/**
 * A peer compares its ledger with one neighbour's after COMPARE_PERIOD_MS, or in a large swarm after COMPARE_PERIOD_PER_PEER_MS for each
 * running peer. Gossip brings nearly everything, so this only repairs what was lost.
 */
export const COMPARE_PERIOD_MS = 30_000
export const COMPARE_PERIOD_PER_PEER_MS = 3_000

/** A neighbour that did not answer is asked again after this long, because it may just not have finished starting. */
export const RETRY_MS = 3_000

/** The new neighbours that a peer asks out of turn. With the partner rule `groups`, connections change in every round. */
export const GREETING_RATE = { perSecond: 0.01, burst: 6 }

/** The whole ledgers that a peer sends to one neighbour. */
export const WHOLE_LEDGER_RATE = { perSecond: 0.1, burst: 4 }

/** An answer that took longer does not set this peer's clock, because its reading is too old. */
export const CLOCK_ANSWER_MS = 2_000

/** A guest's claim may exceed the run's known age by this much, because clocks and reports lag. */
export const CLAIM_SLACK_MS = 60_000

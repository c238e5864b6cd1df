/**
 * The name of an internal environment option. A peer may divide its environments among several threads (shards), and this option has the
 * index of one shard's first environment among all of the peer's. The name contains a space, so it cannot clash with a keyword argument.
 * The constant has a file of its own because the learner also runs in browsers, which cannot load options.ts.
 */
export const FIRST_ENVIRONMENT = 'first environment'

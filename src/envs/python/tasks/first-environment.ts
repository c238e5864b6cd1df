/**
 * The environment option with the index of a shard's first environment among its peer's. The name contains a space, so it cannot clash with
 * a keyword argument. It has a file of its own because the learner also runs in browsers, which cannot load the other options.
 */
export const FIRST_ENVIRONMENT = 'first environment'

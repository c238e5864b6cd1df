/** A source of random bits. It is seeded in tests, in the simulator and with `--deterministic`. Otherwise it is the operating system's. */
export interface Random {
  /** Uniform integer in [0, 2^32). */
  uint32(): number
  /** Uniform double in [0, 1) with 53 bits. */
  uniform(): number
  /** Creates an independent source, without changing this source's sequence. */
  fork(name: string): Random
}

/** A source for sampling a batch of actions. If `rows` is set, each row of the batch draws from its own source there. */
export interface RowRandom extends Random {
  readonly rows?: readonly Random[] | undefined
}

/**
 * What `createPeer` and `simulate` take, under the names of the flags in camel case.
 * Made by `node scripts/choices.ts > src/library/choices.ts` from the flags and their schema; a test compares.
 */

/** The flags of `grapevine start` and `join`. */
export interface PeerFlags {
  /** What to learn: one of `listEnvironments()`, or what `registerEnv` registered. */
  readonly env?: string
  /** How to learn (a2c, or ppo for a task without a preset). */
  readonly algo?: 'a2c' | 'a3c' | 'apex' | 'impala' | 'ppo' | 'sac'
  /** Tuned settings to start from (default). */
  readonly preset?: string
  /** Seed of the weights and of the run (random). */
  readonly seed?: number
  /** How: auto, broadcast, pairwise, push-sum, server, none. */
  readonly strategy?: 'auto' | 'broadcast' | 'pairwise' | 'push-sum' | 'server' | 'none' | (string & {})
  /** How many peers will take part; averaging suits as many. */
  readonly expect?: number
  /** With whom: all, random, matching, exponential, ring, groups, or along a graph: 'graph:0-1 1-2'. */
  readonly partner?: 'all' | 'random' | 'matching' | 'exponential' | 'ring' | 'groups' | (string & {})
  /** With --strategy server: which peer it is (this one). */
  readonly server?: string
  /** How parameters travel: f32, f16, int8, subset:0.1 (f32). */
  readonly codec?: 'f32' | 'f16' | 'int8' | (string & {})
  /** Updates between averaging rounds, or auto. */
  readonly period?: 'auto' | number
  /** Optimiser's moments at a mix: local, averaged, reset (local). */
  readonly moments?: 'local' | 'averaged' | 'reset'
  /** Momentum over mixes: nesterov, none (none). */
  readonly outer?: 'none' | 'nesterov'
  /** Against liars: clip, median, trimmed, none (clip). */
  readonly robust?: 'clip' | 'none' | 'median' | 'trimmed'
  /** Learn from others' experience: up to 0.2, all, auto, none. */
  readonly shareExperience?: string | number | 'auto'
  /** Begin with the weights of an export or checkpoint. */
  readonly initFrom?: string
  /** What to call the run. */
  readonly name?: string
  /** Go on with the last run of a data folder, or a named one. */
  readonly resume?: string | boolean
  /** A hyper-parameter, or env.OPTION; repeatable. */
  readonly set?: Readonly<Record<string, unknown>> | readonly string[]
  /** Also compare this file or folder with other peers'; repeatable. */
  readonly include?: string | readonly string[]
  /** Do not compare this file or folder; repeatable. */
  readonly exclude?: string | readonly string[]
  /** Where to keep key and state (~/.grapevine/default). */
  readonly dataDir?: string
  /** Address to listen on; repeatable (127.0.0.1:0). */
  readonly listen?: string | readonly string[]
  /** Address to tell others instead; repeatable. */
  readonly announce?: string | readonly string[]
  /** Listen on all interfaces and find peers by mDNS. */
  readonly lan?: boolean
  /** Let browsers take part: prints a link to open. */
  readonly browsers?: boolean
  /** With --lan: do not look for peers. */
  readonly noMdns?: boolean
  /** Write metrics/ into the data folder: tensorboard,csv. */
  readonly metrics?: 'tensorboard' | 'csv' | (string & {})
  /** Stand behind other programs for the processor: 0 to 19. */
  readonly nice?: number
  /** Where the dashboard listens (127.0.0.1, a free port). */
  readonly http?: string | number | false
  /** No dashboard. */
  readonly noHttp?: boolean
  /** What computes: wasm, tfjs (wasm). */
  readonly engine?: 'wasm' | 'tfjs'
  /** A tf.LayersModel of your own: ./my-model.ts (tfjs). */
  readonly network?: string
  /** Threads that act beside the learner: a number or auto (0). */
  readonly actors?: number | 'auto'
  /** Threads for batches of 1024 or more: 1, 2 or auto (1). */
  readonly threads?: number | 'auto'
  /** Alone, the same seed gives the same curve. */
  readonly deterministic?: boolean
  /** Join runs whose environment is Python's (gym:...). */
  readonly allowPython?: boolean
  /** Take part in a private swarm, with its key (keygen). */
  readonly swarmKey?: string
  /** Let in these peers only: their ids, one per line. */
  readonly allow?: string
  /** Let peers behind NAT meet through this one (control only). */
  readonly relay?: boolean
  /** Ask the router to open the port. */
  readonly upnp?: boolean
  /** The peers of this run are known, though anybody could join. */
  readonly trust?: boolean
  /** Mix few peers of one address, private ones too. */
  readonly strictQuotas?: boolean
  /** Go on with the run in the data folder, if there is one. */
  readonly continue?: boolean
  /** Follow the run without learning or averaging. */
  readonly observe?: boolean
  /** Checkpoints hold the replay memory as well. */
  readonly checkpointReplay?: boolean
  /** Leave when this peer needs more: 512MiB, 2GiB. */
  readonly maxMemory?: string
  /** Stop at: solved, steps=N, minutes=M (never). */
  readonly until?: 'solved' | (string & {})
  /** Mean return that counts as solved. */
  readonly threshold?: number
  /** Evaluate beside training, every so many steps. */
  readonly evalEvery?: number
}

/** The flags of `grapevine simulate`. */
export interface SimulationFlags {
  /** Peers (8). */
  readonly nodes?: number
  /** Averaging rounds (100). */
  readonly rounds?: number
  /** End when the peers' mean return reaches this. */
  readonly untilReturn?: number
  /** Lockstep or free (free where time matters). */
  readonly mode?: 'lockstep' | 'free'
  /** What to learn: one of `listEnvironments()`, or what `registerEnv` registered. */
  readonly env?: string
  /** How to learn (a2c). */
  readonly algo?: 'a2c' | 'a3c' | 'apex' | 'impala' | 'ppo' | 'sac'
  /** Which tuned settings (default). */
  readonly preset?: string
  /** A hyper-parameter, or minPeriodMs; repeatable. */
  readonly set?: Readonly<Record<string, unknown>> | readonly string[]
  /** How peers average, as of `start` (auto). */
  readonly strategy?: 'auto' | 'broadcast' | 'pairwise' | 'push-sum' | 'server' | 'none' | (string & {})
  /** Average as a run does that was founded for so many. */
  readonly expect?: number
  /** With whom: all, random, matching, exponential, ring, groups, or along a graph: 'graph:0-1 1-2'. */
  readonly partner?: 'all' | 'random' | 'matching' | 'exponential' | 'ring' | 'groups' | (string & {})
  /** How parameters travel, as of `start` (f32). */
  readonly codec?: 'f32' | 'f16' | 'int8' | (string & {})
  /** Updates between averaging rounds. */
  readonly period?: 'auto' | number
  /** Against liars: clip, median, trimmed, none (clip). */
  readonly robust?: 'clip' | 'none' | 'median' | 'trimmed'
  /** Optimiser's moments at a mix: local, averaged, reset (local). */
  readonly moments?: 'local' | 'averaged' | 'reset'
  /** Momentum over mixes: nesterov, none (none). */
  readonly outer?: 'none' | 'nesterov'
  /** Learn from others' experience: up to 0.2, all, none. */
  readonly shareExperience?: string | number | 'auto'
  /** Off: averaging only (on). */
  readonly learning?: 'on' | 'off' | boolean
  /** Shared, or independent: N(0,1) each (shared). */
  readonly init?: 'shared' | 'independent'
  /** With --learning off: size of a replica (1000). */
  readonly dim?: number
  /** Virtual time of one update (1ms). */
  readonly updateTime?: string
  /** Probability that a message or exchange fails (0). */
  readonly loss?: number
  /** Push-sum in lock step: rounds on the way, 2 or 1-4. */
  readonly delay?: string | number
  /** Time from peer to peer: 20ms, or 10ms-50ms. */
  readonly latency?: string
  /** Of each peer's link: 10Mbit/s. */
  readonly bandwidth?: string
  /** So many peers are k times slower. */
  readonly slow?: string
  /** So many peers attack, such as 1:sign-flip. */
  readonly hostile?: string
  /** YAML: what goes wrong, and when. */
  readonly scenario?: readonly Readonly<Record<string, unknown>>[]
  /** Of everything that is drawn (1). */
  readonly seed?: number
  /** What to call the run. */
  readonly name?: string
}

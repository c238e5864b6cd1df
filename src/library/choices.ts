/**
 * What `createPeer` and `simulate` take, under the names of the flags in camel case. Defaults are in brackets.
 * Made by `node scripts/flags.ts` from the flags and their schema; a test compares.
 */
import type { ScenarioFault } from '../sim/scenario-types.ts'

/** The flags of `grapevine start` and `join`. */
export interface PeerFlags {
  /** Environment: one of `listEnvironments()`, or what `registerEnv` registered. */
  readonly env?: string
  /** Algorithm (chosen for the environment). */
  readonly algo?: 'a2c' | 'a3c' | 'apex' | 'impala' | 'ppo' | 'sac' | (string & {})
  /** 'default' takes the environment's tuned hyperparameters if it has any; 'classic' takes plain ones, which do not adapt. */
  readonly preset?: string
  /** Seed of the weights and of the run (random). */
  readonly seed?: number
  /** With 'gossip', every peer trains on its own and averages parameters, and none waits for another (auto). */
  readonly cooperation?: 'auto' | 'gossip'
  /** Averaging: auto, broadcast, pairwise, push-sum, server, none (auto). */
  readonly strategy?: 'auto' | 'broadcast' | 'pairwise' | 'push-sum' | 'server' | 'none' | (string & {})
  /** Expected number of peers; averaging is tuned for it. */
  readonly expect?: number
  /** Partners: all, random, matching, exponential, ring, groups, or along a graph: 'graph:0-1 1-2'. */
  readonly partner?: 'all' | 'random' | 'matching' | 'exponential' | 'ring' | 'groups' | (string & {})
  /** With `strategy: 'server'`, the peer that acts as parameter server (this peer). */
  readonly server?: string
  /** Parameter encoding: f32, f16, int8, subset:0.1 (f32). */
  readonly codec?: 'f32' | 'f16' | 'int8' | (string & {})
  /** Updates between averaging rounds, or auto. */
  readonly period?: number | 'auto'
  /** Optimiser moments after averaging: local, averaged, reset (local). */
  readonly moments?: 'local' | 'averaged' | 'reset'
  /** The outer optimiser, which turns the averaged change into a step; `rounds` makes it synchronous (auto). */
  readonly outer?: 'auto' | 'rounds' | 'none' | 'nesterov'
  /** Robust aggregation: clip, median, trimmed, none (clip). */
  readonly robust?: 'clip' | 'none' | 'median' | 'trimmed'
  /** Which experience peers send to each other: 'auto', 'adaptive', 'all', 'none', or a fraction of it up to 0.2. */
  readonly shareExperience?: string | number | 'auto'
  /** Tune hyperparameters in place of averaging: true, or ranges such as { learningRate: [1e-5, 1e-2] }. */
  readonly search?: boolean | string | readonly string[] | Readonly<Record<string, string | true | readonly [low: number, high: number]>>
  /** Initial weights from an export or checkpoint. */
  readonly initFrom?: string
  /** Episodes to imitate first: .npz, or a Minari dataset. */
  readonly demonstrations?: string
  /** Name of the run. */
  readonly name?: string
  /** Same command on all machines: meet at HOST:PORT, or auto. */
  readonly rendezvous?: string
  /** Resume the last run of a data folder, or a named run. */
  readonly resume?: string | boolean
  /** Also start peers over ssh: a,b:4,localhost:2. */
  readonly hosts?: string | readonly string[]
  /** Install these Python packages, and Node, on the hosts. */
  readonly requirements?: string
  /** Give the hosts this machine's values of these variables: A,B. */
  readonly envVars?: string
  /** A hyperparameter, or env.OPTION; repeatable. */
  readonly set?: Readonly<Record<string, unknown>> | readonly string[]
  /** Also compare this file or folder with other peers'; repeatable. */
  readonly include?: string | readonly string[]
  /** Do not compare this file or folder; repeatable. */
  readonly exclude?: string | readonly string[]
  /** Train despite the refusal with this code; repeatable. */
  readonly accept?: string | readonly string[]
  /** Where to keep key and state (~/.grapevine/default). */
  readonly dataDir?: string
  /** What other peers call this one (the host's name and the id's end). */
  readonly peerName?: string
  /** Address to listen on; repeatable (127.0.0.1:0). */
  readonly listen?: string | readonly string[]
  /** Address to advertise instead; repeatable. */
  readonly announce?: string | readonly string[]
  /** Listen on all interfaces and find peers by mDNS. */
  readonly lan?: boolean
  /** Let browsers take part: prints a link to open. */
  readonly browsers?: boolean
  /** With --lan: do not look for peers. */
  readonly noMdns?: boolean
  /** Write metrics/ into the data folder: tensorboard,csv. */
  readonly metrics?: 'tensorboard' | 'csv' | (string & {})
  /** Lower the CPU priority (niceness 0 to 19). */
  readonly nice?: number
  /** Where the dashboard listens (127.0.0.1, a free port). */
  readonly http?: string | number | false
  /** No dashboard. */
  readonly noHttp?: boolean
  /** Auto (a GPU if faster), cpu, gpu, cuda:N, mps (auto). */
  readonly device?: string
  /** Compute engine: wasm, webgpu, tfjs (by the device). */
  readonly engine?: 'wasm' | 'webgpu' | 'tfjs'
  /** The backend of the tfjs engine; `tensorflow` is the native one (auto). */
  readonly backend?: 'auto' | 'tensorflow' | 'wasm' | 'cpu'
  /** A custom tf.LayersModel: ./my-model.ts (tfjs). */
  readonly network?: string
  /** Cores for shards, workers and kernels (all). */
  readonly cores?: number
  /** Actor threads beside the learner: a number or auto (0). */
  readonly actors?: number | 'auto'
  /** Threads for batches of 1024 or more: 1 to 16 (auto). */
  readonly threads?: number | 'auto'
  /** Make a single peer reproducible from its seed. */
  readonly deterministic?: boolean
  /** Allow joining runs with a Python environment (gym:...). */
  readonly allowPython?: boolean
  /** Take part in a private swarm, with its key (keygen). */
  readonly swarmKey?: string
  /** Allow only these peers: their ids, one per line. */
  readonly allow?: string
  /** Drop the key and allow-list that the run remembers. */
  readonly openSwarm?: boolean
  /** Let peers behind NAT meet through this one, which relays control messages but no parameters. */
  readonly relay?: boolean
  /** Ask the router to open the port. */
  readonly upnp?: boolean
  /** Trust all peers, also those without the invite token. */
  readonly trust?: boolean
  /** Limit the peers from one IP address on private networks too, as is done for public addresses. */
  readonly strictQuotas?: boolean
  /** Resume the run in the data folder, if there is one. */
  readonly continue?: boolean
  /** Follow the run without learning or averaging. */
  readonly observe?: boolean
  /** Include the replay buffer in checkpoints (in the last one, or if steps are slow). */
  readonly checkpointReplay?: boolean
  /** Exit if this peer uses more memory: 512MiB, 2GiB. */
  readonly maxMemory?: string
  /** Stop at: solved, plateau, success=R, steps=N, total=N, minutes=M. */
  readonly until?: 'solved' | 'plateau' | (string & {})
  /** Mean return that counts as solved. */
  readonly threshold?: number
  /** Environment steps between evaluations, or 0 for none (as often as 5 % of the run's time allows). */
  readonly evalEvery?: number
  /** The id or file of the environment in which policies are evaluated; its options are `set: { 'evalEnv.NAME': ... }`. */
  readonly evalEnv?: string
  /** Your own controller, for the summary to compare: FILE or FILE:NAME. */
  readonly baseline?: string
}

// biome-ignore format: generated
type SharedFlag = 'env' | 'algo' | 'preset' | 'seed' | 'cooperation' | 'strategy' | 'expect' | 'partner' | 'codec' | 'period' | 'moments' | 'outer' | 'robust' | 'shareExperience' | 'search' | 'name' | 'set'

/** The flags of `grapevine simulate`. */
export interface SimulationFlags extends Pick<PeerFlags, SharedFlag> {
  /** Peers (8). */
  readonly nodes?: number
  /** Averaging rounds (100). */
  readonly rounds?: number
  /** End when the peers' mean return reaches this. */
  readonly untilReturn?: number
  /** 'lockstep' runs all peers round by round; in 'free' each runs at its own pace (free if a setting involves time). */
  readonly mode?: 'lockstep' | 'free'
  /** Off: averaging only (on). */
  readonly learning?: 'on' | 'off' | boolean
  /** The initial parameters: shared by all peers, or independent draws from N(0, 1) (shared). */
  readonly init?: 'shared' | 'independent'
  /** With --learning off: size of a replica (1000). */
  readonly dim?: number
  /** Virtual time of one update (1ms; PPO in free mode: 2,000 steps a second). */
  readonly updateTime?: string
  /** Probability that a message or exchange fails (0). */
  readonly loss?: number
  /** With push-sum averaging in lock step, the rounds that a message is delayed: 2, or a range such as 1-4. */
  readonly delay?: string | number
  /** Latency between peers: 20ms, or 10ms-50ms. */
  readonly latency?: string
  /** Bandwidth of each peer's link: 10Mbit/s. */
  readonly bandwidth?: string
  /** Slow peers as COUNT:FACTOR; '2:4' makes two peers four times slower. */
  readonly slow?: string
  /** This many peers accept no connection, as behind NAT. */
  readonly unreachable?: number
  /** This many peers are honest, but not trusted. */
  readonly guests?: number
  /** Make this many peers attack, such as 1:sign-flip. */
  readonly hostile?: string
  /** The faults to inject, each with its time, like the entries of a scenario file (docs/simulator.md). */
  readonly scenario?: readonly (ScenarioFault | object)[]
  /** Reject if a fault of the scenario never began or never ended, or if an environment throws. */
  readonly strict?: boolean
  /** Seed of all random draws (1). */
  readonly seed?: number
}

/**
 * The name and meaning of every Prometheus metric; the unit is part of the name. `/metrics` serves them, and docs/metrics.md is generated
 * from this table.
 */
export interface MetricSpec {
  readonly kind: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
  /** Upper bounds of a histogram's buckets. */
  readonly buckets?: readonly number[]
}

const spec = (kind: MetricSpec['kind'], help: string, labels: readonly string[] = []): MetricSpec => ({ kind, help, labels })

export const METRICS = {
  grapevine_info: spec('gauge', 'Describes this peer in its labels; always 1.', [
    'peer',
    'run',
    'name',
    'environment',
    'algorithm',
    'strategy',
    'engine',
    'version',
  ]),
  grapevine_uptime_seconds: spec('gauge', 'Time since the daemon started.'),
  grapevine_steps_total: spec('counter', 'Environment steps of this peer.'),
  grapevine_updates_total: spec('counter', 'Optimiser steps of this peer.'),
  grapevine_episodes_total: spec('counter', 'Completed training episodes of this peer.'),
  grapevine_steps_per_second: spec('gauge', 'Environment steps per second of this peer, over the last two seconds.'),
  grapevine_swarm_steps: spec('gauge', 'Environment steps of all known peers together, this one included; shared steps count once.'),
  grapevine_swarm_steps_per_second: spec('gauge', 'Environment steps per second of all living peers together, this one included.'),
  grapevine_swarm_training_seconds: spec('gauge', 'Time in which any peer trained.'),
  grapevine_swarm_remaining_seconds: spec('gauge', 'Estimated time until the budget is spent.'),
  grapevine_swarm_return_mean: spec('gauge', 'Mean training return of the running peers.'),
  grapevine_swarm_warnings: spec('gauge', 'Peers with a standing warning, such as `disk_full`.', ['code']),
  grapevine_return_mean: spec(
    'gauge',
    'Mean raw return of the last 100 training episodes of this peer; absent before the first episode ends.',
  ),
  grapevine_paused: spec('gauge', '1 while a user has paused this peer, else 0.'),
  grapevine_peers: spec('gauge', 'Peers known, by state: connecting, alive, silent, left, banned.', ['state']),
  grapevine_consensus_distance_ratio: spec(
    'gauge',
    'Root mean square distance of the replicas from their mean, divided by the size of the mean, estimated from the sketches in heartbeats; absent while unknown.',
  ),
  grapevine_group_peers: spec('gauge', 'Members of the group in which this peer averages gradients, itself included; absent outside one.'),
  grapevine_group_time_ratio: spec('gauge', "Share of this peer's time in that group, by stage: collecting, updating, waiting.", ['stage']),
  grapevine_mixes_total: spec(
    'counter',
    'Snapshots of other peers averaged into this replica. The strategy `gradients` counts periodic reports of a group instead, which the `grapevine_mix_` metrics leave out.',
    ['strategy'],
  ),
  grapevine_mix_distance_ratio: {
    ...spec('histogram', "Norm of the difference to an averaged snapshot, divided by the norm of this peer's parameters."),
    buckets: [1e-5, 1e-4, 1e-3, 0.01, 0.03, 0.1, 0.3, 1],
  },
  grapevine_mix_staleness_updates: {
    ...spec('histogram', 'Staleness of an averaged snapshot: updates that its sender has made since, according to its heartbeats.'),
    buckets: [0, 1, 10, 100, 1_000, 10_000],
  },
  grapevine_mix_staleness_seconds: {
    ...spec('histogram', 'Time from the arrival of a snapshot until it was averaged.'),
    buckets: [0.01, 0.03, 0.1, 0.3, 1, 3, 10, 60],
  },
  grapevine_mix_received_bytes_total: spec('counter', 'Bytes of the snapshots averaged.'),
  grapevine_refused_total: spec('counter', 'Messages of other peers refused, by reason.', ['code']),
  grapevine_experience_total: spec(
    'counter',
    'Shared experience, in transitions or steps of rollouts, by outcome: in (received), out (sent); and, in messages: refused, unanswered, withheld (local experience that no peer could take). Absent where none is shared.',
    ['direction'],
  ),
  grapevine_network_received_bytes_total: spec('counter', 'Bytes received from all peers, protocol overhead included.'),
  grapevine_network_sent_bytes_total: spec('counter', 'Bytes sent to all peers, protocol overhead included.'),
  grapevine_averaging_events_total: spec(
    'counter',
    'Counters of the averaging, by name, as `grapevine status --json` shows them: rounds, published, undelivered, roundsFailed, framesDropped, messagesLate, snapshotsServed and more by strategy. Of gradient averaging: groupIterations, groupMissed (members lost), groupCopies (times that this peer needed a copy of the state), groupWaitMs (idle), groupAheadMs (collecting during all-reduces), groupAllReduces, groupFirstMs (in the first all-reduce of each iteration, which waits for the slowest rollout), groupLaterMs (in the others), groupRefused (messages).',
    ['name'],
  ),
  grapevine_search_score: spec('gauge', "In a search, the latest mean return on fresh episodes of each of this peer's candidates.", [
    'member',
  ]),
  grapevine_search_value: spec('gauge', "In a search, the value of each searched hyperparameter for each of this peer's candidates.", [
    'member',
    'name',
  ]),
  grapevine_search_copies_total: spec(
    'counter',
    "In a search, copies that this peer's candidates made, by reason: behind, diverged, added.",
    ['reason'],
  ),
  grapevine_training: spec('gauge', 'Statistics of the last update, by name, as the algorithm reports them.', ['name']),
  grapevine_learner_cpu_seconds_total: spec('counter', "CPU time of the learner's thread; absent where the system does not report it."),
  grapevine_process_cpu_seconds_total: spec('counter', 'CPU time of the whole process, user and system.'),
  grapevine_process_resident_bytes: spec('gauge', 'Resident memory of the process.'),
  grapevine_event_loop_delay_seconds: spec(
    'gauge',
    'Event loop delay of the main thread, 99th percentile since the last scrape; sockets wait as long.',
  ),
} as const satisfies Record<string, MetricSpec>

export type MetricName = keyof typeof METRICS

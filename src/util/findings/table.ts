/**
 * Every finding, which is something that Grapevine learns about the user's environment, settings or machine, with its consequence. A row's
 * text is its line in docs/troubleshooting.md, which `node scripts/flags.ts` writes. apply.ts draws the consequences.
 */

/**
 * - `refuse`: the result would be wrong, and only the user can mend that. The run does not begin.
 * - `leave`: the same for one peer of several, which ends while the others go on.
 * - `mend`: Grapevine knows what was meant, does that, and says so.
 * - `warn`: an outside event, or a guess.
 */
export type Consequence = 'refuse' | 'leave' | 'mend' | 'warn'

type Row = readonly [codes: readonly string[], subject: string]

// biome-ignore format: one row for each line of the manual
export const FINDINGS: Readonly<Record<Consequence, readonly Row[]>> = {
  refuse: [
    [['statistics_not_saved'], "a wrapper normalises observations with running statistics that no policy can take along, unlike [Grapevine's normalisers](networks.md#default-settings)"],
    [['hash_order', 'task_drawn_at_import'], 'the task follows the order of a Python set, or `Math.random` at import, so it [differs between processes](environments.md#one-environment-on-every-machine)'],
    [['copy_differs'], "the workers' [copy of a Python environment](python.md) plays differently from yours"],
    [['unread_option'], 'nothing in a TypeScript environment can read a given option'],
    [['settings_kept'], 'a given setting differs from that of [the run that is continued](policies.md#resume)'],
    [['precision_lost'], 'float32 rounds an observation\'s changes away, and no [offset](networks.md#default-settings) keeps them'],
    [['noise_repeats'], 'the episodes of a [trial](networks.md#meta-learning) have the same noise'],
    [['hidden_turns'], 'the agents of a [game](games.md#games-in-turns) take turns, and would be moved all at once'],
    [['broken_episodes'], 'the environment [failed in an episode](policies.md#broken-and-stuck-episodes) of `eval` or `evaluate`; in training this is a warning'],
  ],
  leave: [
    [['environment_differs'], "a peer's [environment](environments.md#one-environment-on-every-machine) behaves differently from the run's, or was [edited](policies.md#resume-after-an-edit) before a resume"],
    [['folder_not_copied'], 'a host lacks [a large folder](machines.md#what-the-hosts-get)'],
  ],
  mend: [
    [['absurd_value'], 'a value lies [far outside the others](algorithms.md#rewards-and-outliers), and is kept from spoiling the statistics'],
    [['actor_restarted'], 'an environment [failed](environments.md#when-an-environment-fails) and was replaced'],
    [['shared_file'], 'evaluations and training [write one file](environments.md#logs-and-videos)'],
    [['index_moved'], '[`{index}`](environments.md#external-simulators) starts above 0'],
    [['saved_elsewhere'], 'the data folder cannot take [the last checkpoint](policies.md#checkpoints), so another folder has it'],
  ],
  warn: [
    [['no_episodes', 'no_reward', 'not_learning', 'entropy_collapsed', 'actions_at_bounds'], '[the policy does not learn](#the-policy-does-not-learn); a run gets at most one of these'],
    [['time_limit_observed', 'truncations_vary'], 'a [truncation](algorithms.md#rewards-and-outliers) seems to be meant as a termination'],
    [['outside_bounds'], 'an observation lies outside its space'],
    [['identical_episodes', 'not_reproducible', 'draws_at_import', 'evaluation_repeats'], 'the environment does not draw from a generator that `reset` [seeds](environments.md#seeds)'],
    [['returns_scaled'], 'custom code keeps running statistics of rewards, so the reported returns may be scaled ones'],
    [['environment_away', 'environment_back'], 'the peer [waits](environments.md#when-an-environment-fails) for its environment'],
    [['no_success', 'success_unreported'], 'episodes lack [`is_success`](environments.md#success-rate-and-other-metrics)'],
    [['peer_differs', 'environment_dated', 'files_not_compared', 'returns_differ', 'hash_seed'], "two processes' [environments](environments.md#one-environment-on-every-machine) may differ"],
    [['host_variables'], 'a host lacks [a variable](machines.md#what-the-hosts-get)'],
    [['no_player', 'no_self_play'], 'a [game](games.md#games-in-turns) trains without self-play'],
    [['rewards_differ', 'no_hindsight', 'demonstrations', 'curriculum_not_restored'], '[hindsight replay, demonstrations and curricula](sparse-rewards.md)'],
    [['no_effect'], 'a given setting is unused, or may be misspelt'],
    [['actors_unused', 'backend_broken', 'engine_fallback'], '[cores and engines](cores.md)'],
    [['gpu_lost'], 'the [GPU failed](gpus.md#if-the-device-fails), and the peer continues with the CPU'],
    [['eval_env_changed', 'eval_env_differs', 'evaluation_cut', 'evaluation_failed'], '[evaluations](results.md#evaluations); an episode without a time limit is cut at 1,100,000 steps'],
    [['policy_fell', 'policy_choice', 'search_result'], "[the best policy](results.md#the-best-policy), or a search's winner"],
    [['arguments_kept', 'init_from', 'replay_empty', 'replay_too_large', 'run_left'], '[resuming a run, or starting from a policy](policies.md#resume)'],
    [['schedule_ended', 'time_is_up'], "the run's [budget](algorithms.md#schedules-and-the-end-of-a-run) is spent"],
    [['alone', 'joins_elsewhere', 'relayed_only'], 'peers [cannot reach each other](running.md#two-machines-behind-nat); `grapevine meet ADDRESS` gives a running peer a new address'],
    [['slow_line', 'slow_forwarder'], 'a link or the CPU limits [gossip](swarms.md#the-gossip-of-changes); [a second open port](guides/friends.md#a-second-open-port) relieves a forwarder'],
    [['stays_out', 'collects_alone'], 'a [group or shared replay](swarms.md#which-cooperation-a-run-gets) does not pay for this peer'],
    [['guest_left_out', 'own_changes_left_out'], "a [guest's](swarms.md#guests) changes or rewards keep differing"],
    [['far_apart', 'muted', 'outgrown', 'averaging_failed'], 'the averaging of [snapshots](snapshots.md), or a fault in any averaging. If a peer is muted repeatedly, ban it with `grapevine peers --ban PEER`'],
    [['behind', 'kept_weights', 'far_donor'], "[catching up](running.md#catching-up) with other peers' weights. If a far source peer's weights were taken, join through another peer"],
    [['join_failed'], 'another peer could not join; `grapevine peers` keeps the reason. A wrong swarm key shows only on the joiner'],
    [['wrong_secret', 'secret_replaced'], 'two peers have different [secrets](security.md#trusted-peers)'],
    [['host_failed', 'host_disconnected', 'host_exception', 'host_frozen', 'host_idle', 'host_logout', 'host_versions'], 'one of [the hosts](machines.md#when-a-host-fails); `grapevine logs` has its output'],
    [['hosts_apart', 'hosts_missing', 'hosts_running'], 'hosts that train [without the launcher](machines.md#without-the-launcher)'],
    [['rendezvous_waits', 'lock_waits'], 'a peer waits for [the creator](running.md#schedulers), or for [its data folder](running.md#one-data-folder-per-peer)'],
    [['needs_memory'], 'joiners need a higher [`--max-memory`](running.md#resources)'],
    [['addresses_failed', 'bad_secret', 'checkpoint_failed', 'metrics_not_written', 'record_failed', 'folder_emptied'], 'the data folder is full, not writable or gone'],
    [['bad_checkpoint', 'bad_ledger', 'nothing_kept'], "a [checkpoint](policies.md#checkpoints) or the run's ledger is damaged or missing, also in a browser tab"],
    [['fault', 'fault_missed', 'learner_failed'], "a simulation's [scenario](simulator.md#scenarios), or one of its peers"],
    [['lines_dropped', 'log'], 'nobody read the output of `--json`, so redirect it to a file; a logged warning in a report'],
  ],
}

export function codesOf(consequence: Consequence): string[] {
  return FINDINGS[consequence].flatMap(([codes]) => codes)
}

/** The codes that end a run or a peer, unless the user has given them to `--accept`. */
export const ACCEPTABLE: readonly string[] = [...codesOf('refuse'), ...codesOf('leave')]

/** What a run has achieved, as the terminal, `status`, the dashboard, the report and Python's `policy.summary` show it. Plain JSON. */

/** The results of a run. Once the run has ended, they describe its best policy. Until then, they describe the latest evaluated policy. */
export interface RunSummary {
  /** Where `mean` comes from: an evaluation, or the last training episodes, which include exploration. */
  readonly source: 'evaluation' | 'training'
  /** The mean return of `episodes` episodes, and their standard deviation. Null if no episode has a known return. */
  readonly mean: number | null
  readonly std: number | null
  readonly episodes: number
  /** The mean of `is_success` over those of the same episodes that reported it. Absent if none did. */
  readonly successRate?: number | undefined
  /** In a game, the fixed opponent against which all returns were measured. */
  readonly opponent?: string | undefined
  /** In a game that can measure it, what a best response wins against the last policy. It is 0 at an equilibrium. */
  readonly exploitability?: number | undefined
  /** The mean return of the last training episodes at the time when the policy was saved. Null if unknown. */
  readonly trainingMean?: number | null | undefined
  /** True if evaluations play the environment of `--eval-env`. */
  readonly inEvalEnv?: boolean | undefined
  /** The evaluation's episodes that were cut before their end. They count with their return so far, so `mean` is then a bound. */
  readonly cutEpisodes?: number | undefined
  /** True if the policy does well only with sampled actions, so that `mean` was measured with those. Otherwise evaluations are greedy. */
  readonly sampled?: boolean | undefined
  /** The number of updates of the policy that was evaluated. */
  readonly version?: number | undefined
  /** The summary of the final policy. Present only if an earlier policy was better. */
  readonly last?: RunSummary | undefined
  /** True if `last` is so much worse that the run has warned of a fall. */
  readonly hasFallen?: true | undefined
  /** The mean returns of random actions and of the best constant action that was tried. Null if they were not measured. */
  readonly randomMean: number | null
  readonly constantMean: number | null
  /**
   * Whether the policy beats both random and constant actions by more than the noise of the measurement. Null if that is not known.
   */
  readonly learned: boolean | null
  /** True if the return was still rising, and false if it was flat while the learning rate was high. Otherwise null. */
  readonly improving: boolean | null
  /** The comparison with the rule of `--baseline`. Absent without one. */
  readonly baseline?: RuleComparison | undefined
  /** The comparison with the policy that training began with: a loaded, cloned or resumed one. Absent if training began from scratch. */
  readonly start?: StartComparison | undefined
  readonly findings?: Findings | undefined
  /** The steps of all peers. */
  readonly steps: number
  /** The steps of each peer that made any, most first, whether it is running or has left. */
  readonly peerSteps?: readonly number[] | undefined
  /** How long the run has trained, not counting start-up, pauses and the final evaluation. */
  readonly seconds?: number | undefined
  /** The speed of the fastest peer alone. Absent if only one peer has trained, or if no speed alone was measured. */
  readonly aloneStepsPerSecond?: number | undefined
  /** The other peers that continue the run. Absent unless this peer has ended without them. */
  readonly continuingPeers?: number | undefined
  /** The names of the peers that took no part, because their environments differ from the run's. Absent if there are none. */
  readonly leftOut?: readonly string[] | undefined
  /** The end that was reached: `steps`, `minutes`, `plateau`, `solved`, `success`, `stopped` or `failed`. Null while the run continues. */
  readonly reason: string | null
  /** This summary in sentences for the user. Once the run has ended, the last sentence suggests what to do next. */
  readonly lines: readonly string[]
}

/** The policy against the user's rule, on the same `episodes`. */
export interface RuleComparison {
  readonly name: string
  /** The rule's mean return. */
  readonly mean: number
  /** The policy's return minus the rule's, and its standard error. */
  readonly difference: number
  readonly error: number
  readonly episodes: number
  /** What the policy is, by about three standard errors. */
  readonly verdict: 'better' | 'worse' | 'unclear'
}

/** The policy against the one that training began with, on the same `episodes`. */
export interface StartComparison {
  /** This peer's steps when it began with that policy: 0 unless the run was resumed. */
  readonly steps: number
  /** The starting policy's mean return. */
  readonly mean: number
  /** The policy's return minus the starting policy's, and its standard error. */
  readonly gain: number
  readonly error: number
  readonly episodes: number
  /** What training has made of the starting policy, by about three standard errors. */
  readonly verdict: 'better' | 'worse' | 'unclear'
  /** True if the summary describes the starting policy itself, because training made it worse. `gain` is then 0. */
  readonly isKept: boolean
}

/** Possible problems that were noticed during training, apart from what the return shows. */
export interface Findings {
  /**
   * True if the environment seems partially observable: earlier observations predict something that the current observation does not.
   * Present only if the network could have a recurrent layer and has none.
   */
  readonly hiddenState?: boolean | undefined
  /** A continuous action that is nearly always at one bound. */
  readonly stuck?: { readonly action: number; readonly bound: 'lower' | 'upper' } | undefined
  /** True if the policy ends its episodes at once, although they can last longer. */
  readonly quits?: boolean | undefined
  /** True if the greedy policy is stuck in a loop in at least half of its episodes, and is not known to have learned. */
  readonly loops?: boolean | undefined
  /** True if only the first episodes of each instance lasted longer than one step, as when `reset` forgets a step counter. */
  readonly staysEnded?: boolean | undefined
  /** The mean episode lengths of the policy and of random actions, if steps cost reward and the policy seems to avoid them by failing. */
  readonly endsEarly?: { readonly length: number; readonly randomLength: number } | undefined
  /** True if `learned` is true, but the lead over the best baseline is too small to matter. */
  readonly narrowWin?: boolean | undefined
  /** True if a constant action beats random actions, and the policy does about as well as that action. */
  readonly likeConstant?: boolean | undefined
  /** True if the baselines' returns differ, which shows that the reward depends on the actions. */
  readonly actionsMatter?: boolean | undefined
  /** True if the policy beats the baselines and succeeds in some episodes, but in few. */
  readonly rarelySucceeds?: boolean | undefined
  /** The success rate of random actions, if they succeed more often than the policy although they earn no more. */
  readonly randomSuccessRate?: number | undefined
  /** True if episodes are truncated at varying steps, as when a failure is reported as a truncation. */
  readonly truncationsVary?: boolean | undefined
  /** An algorithm that often needs fewer steps than the run's. Present only if steps are slow. */
  readonly suggestedAlgorithm?: string | undefined
}

/** What one trusted peer has contributed to a run, whether it is running or has finished. */
export interface Contribution {
  readonly id: string | null
  readonly name: string | null
  /** `unknown` means that neither the peer nor its host can be reached. `frozen` means that the host answers but the peer does not. */
  readonly state: 'running' | 'frozen' | 'finished' | 'failed' | 'unknown'
  readonly steps: number
  readonly returnMean: number | null
}

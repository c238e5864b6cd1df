/**
 * Chooses the best of a run's saved policies by letting them play the same episodes, with greedy actions unless a policy needs sampled
 * ones. The latest policy is kept unless another beats it by more than noise explains. If the comparison cannot be played, nothing is
 * thrown: a warning says which policy is taken instead, and why.
 */

import { join } from 'node:path'
import { refusal } from '../../envs/grants.ts'
import { useOf } from '../../envs/indexed.ts'
import { LOCAL_OPTIONS } from '../../envs/privacy/arguments.ts'
import { usedFor } from '../../envs/role.ts'
import { SEED_LIMIT } from '../../envs/seeds.ts'
import { sourceOf } from '../../envs/source.ts'
import { instancesWithin } from '../../learn/collect/instances.ts'
import type { EvaluationProgress } from '../../learn/evaluate/evaluate.ts'
import { seedingWarnings } from '../../learn/evaluate/warnings.ts'
import { MAX_EVALUATION_ROWS } from '../../learn/limits.ts'
import { normalisersOf } from '../../learn/state.ts'
import { plural } from '../../observe/format.ts'
import { type Score, scoreOf } from '../../peer/evaluating/baselines.ts'
import { CUT, FOLLOW_UP_SHARE } from '../../peer/evaluating/limits.ts'
import { contestAfter } from '../../peer/evaluating/policy-contest.ts'
import { Referee } from '../../peer/evaluating/referee.ts'
import { systemClock } from '../../platform/node/clock.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import { awaitingIfNeeded } from '../../platform/node/modules/own-module.ts'
import { SavedEvaluator } from '../../platform/node/saved-evaluator.ts'
import type { ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { PolicyFacts } from '../../ports/policy.ts'
import { engineFor } from '../../saved/evaluate-policy.ts'
import { type EnvironmentChoice, playedHere } from '../../saved/played-environment.ts'
import type { RunCheckpoint } from '../../saved/run-checkpoints.ts'
import { fromCheckpoint } from '../../saved/saved-policy.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { decodeManifest } from '../../wire/manifest.ts'
import { storedEvalEnv } from '../eval-env/stored.ts'
import { COMPARISON_SEED, FIRST_EPISODES, FURTHER_ROUNDS_MS, GIVE_UP_MS, MOST_PAIR_STEPS } from './limits.ts'
import { refusalIn } from './refused.ts'

export interface Comparing {
  /** The data folder. */
  readonly path: string
  readonly choice?: EnvironmentChoice
  /** The module of a custom network. */
  readonly network?: string | null | undefined
  /**
   * True if the user has asked for the policies to be played. The environment is then stepped even if it may be a real system, such as a
   * robot.
   */
  readonly isAsked?: boolean
  /** Called with each warning about the result, in whole sentences. */
  readonly warn: (message: string) => void
  readonly progress?: EvaluationProgress | undefined
}

export interface Compared extends RunCheckpoint {
  /** The policy's returns in the comparison. Absent if no comparison was played. */
  readonly score?: Score
}

type PlayedFacts = PolicyFacts & { readonly inEvalEnv: boolean }

/** Returns the best of `contenders`, which must be distinct, with the latest first. A single contender is returned without playing. */
export async function bestOf(contenders: readonly RunCheckpoint[], how: Comparing): Promise<Compared> {
  let holder: Compared = contenders[0]!
  if (contenders.length === 1) return holder
  try {
    await awaitingIfNeeded(async () => {
      for await (const leader of leaders(contenders, how)) holder = leader
    })
  } catch (error) {
    const others = contenders.filter(({ file }) => file !== holder.file).map(({ file }) => join(how.path, file))
    const taken = `${holder.file === contenders[0]!.file ? 'latest' : 'leading'} one is taken (${plural(holder.checkpoint.facts.steps, 'step')})`
    const why = messageOf(error).replace(/\.$/, '')
    how.warn(`The run's policies could not be compared, so the ${taken}: ${why}. To use another, name its file: ${others.join(', ')}.`)
  }
  return holder
}

/** Compares each further contender (a challenger) with the best so far (the holder), and yields the better policy after each comparison. */
async function* leaders(contenders: readonly RunCheckpoint[], how: Comparing): AsyncGenerator<Compared> {
  const players = contenders.map((saved) => {
    const { state, facts } = saved.checkpoint
    const replica = { parameters: state.parameters as Float32Array, normalisers: normalisersOf(state) }
    return { saved, replica, ...(facts.needsSampling && { samples: facts.needsSampling }) }
  })
  let holder = players[0]!
  const facts = await playedFacts(holder.saved, how)
  const engine = await engineFor(facts, how.network)
  const copies = instancesWithin(MAX_EVALUATION_ROWS, facts)
  const evaluator = new SavedEvaluator(facts, engine, copies)
  const trained = holder.saved.checkpoint.facts
  // If no training episode has ever ended, the policies are compared by their returns over a fixed number of steps.
  const isEndless = trained.episodes === 0
  const mostLength = Math.max(CUT.least, isEndless ? 0 : Math.ceil((CUT.times * trained.steps) / trained.episodes))
  const giveUpAtMs = systemClock.now() + GIVE_UP_MS
  let steps = 0
  const evaluate: ReplicaEvaluator['evaluate'] = async (replica, seed, plan) => {
    const what = `policy ${players.findIndex((player) => player.replica === replica) + 1} of ${players.length}`
    const progress: EvaluationProgress = (now) => {
      if (systemClock.now() > giveUpAtMs) throw new Error(`their episodes took over ${GIVE_UP_MS / 1_000} s`)
      how.progress?.(now, what)
    }
    const options = { ...plan!, deterministic: !plan!.samples, seed: seed % SEED_LIMIT, progress }
    const played = interruptible(() => evaluator.evaluate(replica, options))
    steps += played.lengths.reduce((sum, length) => sum + length, 0)
    const outcomes = played.outcomes.map((outcome) => (outcome && isEndless ? { ...outcome, isCut: false } : outcome))
    return { deterministic: played.mean, stochastic: null, episodes: played.returns.length, outcomes }
  }
  const describe = async () => interruptible(() => evaluator.opened().describe())
  const referee = new Referee({ evaluator: { describe, evaluate }, clock: systemClock, seed: COMPARISON_SEED })
  try {
    const first = await referee.evaluate(holder, { episodes: copies * Math.ceil(FIRST_EPISODES / copies), mostLength }, FURTHER_ROUNDS_MS)
    for (const { message } of seedingWarnings(referee.seeding, first.episodes, facts.inEvalEnv)) how.warn(message)
    const contest = contestAfter(referee, holder, first, FURTHER_ROUNDS_MS)
    const endMs = systemClock.now() + (players.length - 1) * first.ms + FURTHER_ROUNDS_MS
    for (const challenger of players.slice(1)) {
      steps = 0
      const wins = await contest.wins(challenger, holder, ({ state, nextMs }) => {
        // Only a challenger that is ahead may use the whole budget of steps and time, because more episodes seldom change any other
        // outcome.
        const share = state === 'leads' ? 1 : FOLLOW_UP_SHARE
        return steps < share * MOST_PAIR_STEPS && nextMs < share * (endMs - systemClock.now())
      })
      if (wins) holder = challenger
      yield isEndless ? holder.saved : { ...holder.saved, score: scoreOf(contest.outcomesOf(holder)) }
    }
  } finally {
    evaluator.dispose()
  }
}

/**
 * The policy's facts with the environment of the comparison: the run's evaluation environment, or else the training environment. The
 * environment that the user names may hold a test set, on which no policy should be chosen, so it is used only if the training environment
 * cannot be created.
 */
async function playedFacts({ checkpoint, from }: RunCheckpoint, { path, choice = {}, isAsked, warn }: Comparing): Promise<PlayedFacts> {
  const manifest = decodeManifest(checkpoint.manifestBytes)
  if (manifest.program || sourceOf(manifest.environment.id).kind === 'program') throw new Error('your own loop steps the environment')
  const stored = await storedEvalEnv(path, checkpoint.facts.run, choice.id)
  // This comes first, because reading the environment's spaces already creates an instance.
  const ofTraining = stored === null && !isAsked ? refusalIn(path, checkpoint, 'comparing') : null
  if (ofTraining !== null) throw new Error(ofTraining)
  const playedIn = (chosen: EnvironmentChoice): { readonly facts: PlayedFacts; readonly differs: boolean } => {
    const { played, differences } = playedHere(fromCheckpoint(checkpoint, from, chosen), chosen, true)
    const { environment } = played.facts
    // By giving an evaluation environment, the user has allowed playing in it. The exception is an environment with `{index}` in its
    // options, whose numbered simulators a running peer may be using.
    const refused = refusal('comparing', { options: environment.options }, isAsked)
    if (refused) throw new Error(refused)
    const yields = !isAsked && stored === null
    const options = usedFor(environment.id, environment.options, { ...useOf(environment.options), yields })
    return {
      facts: { ...played.facts, environment: { ...environment, options }, inEvalEnv: stored !== null },
      differs: differences.length > 0,
    }
  }
  try {
    return playedIn(withLocalOptions(stored ?? {}, choice)).facts
  } catch (error) {
    if (!(error instanceof GrapevineError) || stored?.id !== undefined) throw error
    const { facts, differs } = playedIn({ ...choice, options: { ...choice.options, ...stored?.options } })
    if (differs) warn('The best policy is chosen in the environment that you named, because that of training cannot be created here.')
    return facts
  }
}

/** Returns `stored` with the options of `named` added that only say how Python runs on this machine, such as the interpreter. */
export function withLocalOptions(stored: EnvironmentChoice, named: EnvironmentChoice): EnvironmentChoice {
  if (stored.id !== undefined && !sourceOf(stored.id).inPython) return stored
  const local = Object.entries(named.options ?? {}).filter(([name]) => LOCAL_OPTIONS.includes(name))
  return { ...stored, options: { ...stored.options, ...Object.fromEntries(local) } }
}

/**
 * Chooses the best of a run's saved policies by letting them play the same episodes, with greedy actions unless a policy needs sampled
 * ones. The first contender is kept unless another outranks it (peer/evaluating/ranking.ts). The candidates of a hyperparameter search sample
 * their actions, and none is preferred, so the highest mean wins. The choice is stored (stored-choice.ts), and is not made again.
 *
 * If the comparison cannot be played, a warning says which policy is taken instead, and why. Only one that `isAsked` for throws.
 */

import { join } from 'node:path'
import { useOf } from '../../envs/contract/options/indexed.ts'
import { refusal } from '../../envs/host/grants.ts'
import { LOCAL_OPTIONS } from '../../envs/identity/privacy/arguments.ts'
import { usedFor } from '../../envs/identity/role.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { awaitingIfNeeded } from '../../envs/loading/own-module.ts'
import { instancesWithin } from '../../learn/collect/instances.ts'
import type { EvaluationProgress } from '../../learn/evaluate/options.ts'
import { seedingWarnings } from '../../learn/evaluate/warnings.ts'
import { MAX_EVALUATION_ROWS } from '../../learn/limits.ts'
import { normalisersOf } from '../../learn/state.ts'
import { plural } from '../../observe/format.ts'
import { type Score, scoreOf } from '../../peer/evaluating/baselines.ts'
import type { Patience } from '../../peer/evaluating/contest.ts'
import { CUT, FOLLOW_UP_SHARE } from '../../peer/evaluating/limits.ts'
import { contestAfter } from '../../peer/evaluating/policy-contest.ts'
import { gammaOf, outranks, paysOffLater } from '../../peer/evaluating/ranking.ts'
import { type Player, Referee } from '../../peer/evaluating/referee.ts'
import { comparedWithStart } from '../../peer/evaluating/start.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import { SavedEvaluator } from '../../platform/node/saved-evaluator.ts'
import type { ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { PolicyFacts } from '../../ports/policy.ts'
import type { StartComparison } from '../../ports/summary.ts'
import { engineFor } from '../../saved/evaluate-policy.ts'
import { type EnvironmentChoice, playedHere } from '../../saved/played-environment.ts'
import type { RunCheckpoint } from '../../saved/run-checkpoints.ts'
import { fromCheckpoint, manifestOf } from '../../saved/saved-policy.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { decodeManifest } from '../../wire/manifest.ts'
import { storedEvalEnv } from '../eval-env/stored.ts'
import { COMPARISON_SEED, FIRST_EPISODES, FURTHER_ROUNDS_MS, GIVE_UP_MS, MOST_PAIR_STEPS } from './limits.ts'
import { refusalIn } from './refused.ts'
import { type Choice, type Field, storeChoice, storedChoice } from './stored-choice.ts'

export interface Comparing {
  /** The data folder. */
  readonly path: string
  readonly choice?: EnvironmentChoice
  /** The module of a custom network. */
  readonly network?: string | null | undefined
  /**
   * True if the user has asked for the policies to be played. The environment is then stepped even if it may be a real system, such as a
   * robot, and however long that takes.
   */
  readonly isAsked?: boolean
  /** Why the user does not want to wait for a comparison, as a clause. One is played all the same if the last policy is known to have fallen. */
  readonly obstacle?: string | undefined
  /** Called with each warning about the result, in whole sentences. */
  readonly warn: (message: string) => void
  readonly progress?: EvaluationProgress | undefined
}

export interface Compared extends RunCheckpoint {
  /** The policy's returns in the comparison. Absent if no comparison was played. */
  readonly score?: Score
  /** Present if the run's starting policy played in the comparison. */
  readonly start?: StartComparison
}

/** `isOfRun` is false if the policies play in another environment than the run's own, so that the result is not the run's choice. */
type PlayedFacts = PolicyFacts & { readonly inEvalEnv: boolean; readonly isOfRun: boolean }

const TOO_SLOW = `their episodes took over ${GIVE_UP_MS / 1_000} s`

/** The stored choice among the `field`, or else a new one. A single contender plays only if that `isAsked` for. */
export async function choiceAmong(field: Field, how: Comparing): Promise<Choice> {
  const { contenders } = field
  let choice: Choice = { winner: contenders[0]!, scores: new Map(), isComplete: contenders.length === 1 }
  if (choice.isComplete && !how.isAsked) return choice
  const stored = await storedChoice(how.path, field)
  if (stored?.isComplete) return stored
  if (stored && !how.isAsked) return withWarning(stored, field, TOO_SLOW, how)
  let isStored = false
  try {
    if (how.obstacle && !contenders.some(({ checkpoint }) => checkpoint.facts.evaluation?.hasFallen)) throw new Error(how.obstacle)
    await awaitingIfNeeded(async () => {
      const facts = await playedFacts(contenders[0]!, how)
      isStored = facts.isOfRun
      for await (const soFar of choices(field, facts, how)) choice = soFar
    })
  } catch (error) {
    if (how.isAsked) throw error
    withWarning(choice, field, messageOf(error), how)
    // Another try would be as slow, while any other cause can be mended.
    isStored &&= messageOf(error) === TOO_SLOW
  }
  if (isStored)
    await storeChoice(how.path, field, choice).catch((error: unknown) =>
      how.warn(`The choice of the best policy could not be stored, so the next command compares the policies again. ${messageOf(error)}`),
    )
  return choice
}

export function comparedOf({ winner, scores, start }: Pick<Choice, 'winner'> & Partial<Choice>): Compared {
  const score = scores?.get(winner)
  return { ...winner, ...(score && { score }), ...(start && { start }) }
}

/** Orders scores by their means. A policy without one comes last. */
export function rankOf(score: Score | undefined): number {
  return score?.mean ?? -Number.MAX_VALUE
}

function withWarning(choice: Choice, { contenders }: Field, why: string, { path, warn }: Comparing): Choice {
  const { winner } = choice
  const others = contenders.filter((one) => one !== winner).map(({ file }) => join(path, file))
  const isLatest = contenders.every(({ checkpoint }) => checkpoint.facts.version <= winner.checkpoint.facts.version)
  const taken = `${isLatest ? 'latest' : 'leading'} one is taken (${plural(winner.checkpoint.facts.steps, 'step')})`
  warn(
    `The run's policies could not be compared, so the ${taken}: ${why.replace(/\.$/, '')}. To use another, name its file: ${others.join(', ')}.`,
  )
  return choice
}

/** Compares each further contender (a challenger) with the best so far (the holder), and yields the choice after each comparison. */
async function* choices({ contenders, episodes }: Field, facts: PlayedFacts, how: Comparing): AsyncGenerator<Choice> {
  const players = contenders.map((saved) => {
    const { state, facts: own } = saved.checkpoint
    const replica = { parameters: state.parameters as Float32Array, normalisers: normalisersOf(state), version: own.version }
    return { saved, replica, steps: own.steps, ...((own.needsSampling || saved.searchCandidate) && { samples: true as const }) }
  })
  let holder = players[0]!
  const engine = await engineFor(facts, how.network)
  const copies = instancesWithin(MAX_EVALUATION_ROWS, facts)
  const evaluator = new SavedEvaluator(facts, engine, copies)
  const trained = holder.saved.checkpoint.facts
  // If no training episode has ever ended, the policies are compared by their returns over a fixed number of steps.
  const isEndless = trained.episodes === 0
  const task = { gamma: gammaOf(manifestOf(holder.saved.checkpoint)), isEndless }
  const mostLength = Math.max(CUT.least, isEndless ? 0 : Math.ceil((CUT.times * trained.steps) / trained.episodes))
  const giveUpAtMs = how.isAsked ? Number.POSITIVE_INFINITY : systemClock.now() + GIVE_UP_MS
  let steps = 0
  const evaluate: ReplicaEvaluator['evaluate'] = async (replica, seed, plan) => {
    const what = `policy ${players.findIndex((player) => player.replica === replica) + 1} of ${players.length}`
    const progress: EvaluationProgress = (now) => {
      if (systemClock.now() > giveUpAtMs) throw new Error(TOO_SLOW)
      how.progress?.(now, what)
    }
    const options = { ...plan!, deterministic: !plan!.samples, seed, progress }
    const played = interruptible(() => evaluator.evaluate(replica, options))
    steps += played.lengths.reduce((sum, length) => sum + length, 0)
    const outcomes = played.outcomes.map((outcome) => (outcome && isEndless ? { ...outcome, isCut: false } : outcome))
    return { deterministic: played.mean, stochastic: null, episodes: played.returns.length, outcomes }
  }
  const describe = async () => interruptible(() => evaluator.opened().describe())
  const referee = new Referee({ evaluator: { describe, evaluate }, clock: systemClock, seed: COMPARISON_SEED })
  try {
    const plan = { episodes: episodes ?? copies * Math.ceil(FIRST_EPISODES / copies), mostLength }
    const first = await referee.evaluate(holder, plan, FURTHER_ROUNDS_MS)
    for (const { message } of seedingWarnings(referee.seeding, first.episodes, facts.inEvalEnv)) how.warn(message)
    const contest = contestAfter(referee, holder, first, FURTHER_ROUNDS_MS)
    const endMs = systemClock.now() + (players.length - 1) * first.ms + FURTHER_ROUNDS_MS
    const scoreOfPlayer = (player: Player): Score | undefined => {
      const score = scoreOf(contest.outcomesOf(player))
      return score.count > 0 ? score : undefined
    }
    const soFar = (isComplete: boolean): Choice => {
      const scored = players.flatMap((player) => {
        const score = scoreOfPlayer(player)
        // The returns of endless episodes depend on where they were cut, so they are shown only to a user who has asked for them.
        return score && (how.isAsked || !isEndless) ? [[player.saved, score] as const] : []
      })
      return { winner: holder.saved, scores: new Map(scored), isComplete }
    }
    const mayGoOn: Patience = ({ state, nextMs }) => {
      // Only a challenger that is ahead may use the whole budget of steps and time, because more episodes seldom change any other outcome.
      const share = state === 'leads' ? 1 : FOLLOW_UP_SHARE
      return episodes === undefined && steps < share * MOST_PAIR_STEPS && nextMs < share * (endMs - systemClock.now())
    }
    for (const challenger of players.slice(1)) {
      steps = 0
      const wins = await outranks(contest, challenger, holder, task, mayGoOn)
      const leads = challenger.saved.searchCandidate && rankOf(scoreOfPlayer(challenger)) > rankOf(scoreOfPlayer(holder))
      if (wins || (leads && !(await paysOffLater(contest, holder, challenger, task, mayGoOn)))) holder = challenger
      yield soFar(false)
    }
    yield soFar(true)
    const start = players.find(({ saved }) => saved.isStart)
    if (start === undefined) return
    const againstStart = await comparedWithStart(contest, holder, start, true, task, mayGoOn)
    if (againstStart.episodes > 0) yield { ...soFar(true), start: againstStart }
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
  let lacksEvalEnv = false
  const stored = await storedEvalEnv(path, checkpoint.facts.run, choice.id).catch((error: unknown) => {
    if (!isAsked) throw error
    warn(`The policies are compared without the run's evaluation environment. ${messageOf(error)}`)
    lacksEvalEnv = true
    return null
  })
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
      facts: { ...played.facts, environment: { ...environment, options }, inEvalEnv: stored !== null, isOfRun: !lacksEvalEnv },
      differs: differences.length > 0,
    }
  }
  try {
    return playedIn(withLocalOptions(stored ?? {}, choice)).facts
  } catch (error) {
    if (!(error instanceof GrapevineError) || stored?.id !== undefined) throw error
    const { facts, differs } = playedIn({ ...choice, options: { ...choice.options, ...stored?.options } })
    if (differs) warn('The best policy is chosen in the environment that you named, because that of training cannot be created here.')
    return { ...facts, isOfRun: facts.isOfRun && !differs }
  }
}

/** Returns `stored` with the options of `named` added that only say how Python runs on this machine, such as the interpreter. */
function withLocalOptions(stored: EnvironmentChoice, named: EnvironmentChoice): EnvironmentChoice {
  if (stored.id !== undefined && !sourceOf(stored.id).inPython) return stored
  const local = Object.entries(named.options ?? {}).filter(([name]) => LOCAL_OPTIONS.includes(name))
  return { ...stored, options: { ...stored.options, ...Object.fromEntries(local) } }
}

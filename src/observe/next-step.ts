/** The advice at the end of a summary, and the findings that it rests on. */

import type { Findings, RunSummary } from '../ports/summary.ts'
import { assignment, byCaller, flag } from '../util/advice.ts'
import { ruleVerdict } from './figure.ts'
import { count, percent, plural } from './format.ts'
import { isSpoiled, spoiledAdvice } from './start-text.ts'

type Figures = Omit<RunSummary, 'lines'>

/** The units of the recurrent layer that is advised. */
const MEMORY_UNITS = 64

/** The most pieces of advice in a summary. A longer list hides the most probable cause. */
const MOST_PIECES = 2

/**
 * With fewer steps, a policy that has not learned is most probably just young. A run that the user `stopped` had been given more steps, and
 * most small tasks are learned within this many. Hardly any task is learned within the limit for the `other` runs.
 */
const YOUNG_STEPS = { stopped: 50_000, other: 4_000 }

export const STAYS_ENDED = 'After the first episodes of each instance, every episode has ended in its first step.'

/** What a summary can advise. Each text is a clause that can follow "Next: " and "Otherwise ". */
export const ADVICE = {
  reset: 'check that reset restores the whole state, including any step counter',
  truncation: 'if episodes are truncated because they fail or succeed, report those ends as terminated',
  quitting: 'if these early ends are failures, quitting pays: make ending an episode cost more than continuing it, or reward each step',
  invalid: 'check that ending an episode costs more than continuing it, and mask the actions that are invalid',
  looping: 'if the policy repeats a move that changes nothing, forbid that move with an action mask',
  misleading: 'check the sign of the reward, and that success pays more than anything that the policy can collect without it',
  exploring: 'help the policy to its first success, with demonstrations, a curriculum, or a reward that pays for progress',
  rare: 'if a higher success rate is possible, help the policy with demonstrations, a curriculum, or a reward that pays for progress',
  unrewarded: 'check that the reward is ever paid; if it is rare, give demonstrations, a curriculum, or a reward that pays for progress',
  stuck: "if that bound is not the best action, narrow the action's range to what is useful, and check the reward",
  constant: 'check that the observation shows when to choose another action, and that the reward pays for that, unless one is always best',
  generalising: 'if the training return is good, the policy does not generalise, so train on more varied data',
  observation: 'check that the observation shows what the policy needs',
  reward: 'check that the reward depends on the actions, and that the observation shows what the policy needs',
  cloning: 'begin a new run from episodes of the rule, as demonstrations',
  longer: 'train for longer',
} as const

/** One sentence for each problem that training has noticed. Each sentence begins with a space. */
export function findingsText({ findings = {} }: Figures): string {
  const { hiddenState, stuck, quits, endsEarly, randomSuccessRate } = findings
  const sentences = [
    findings.staysEnded && ` ${STAYS_ENDED}`,
    findings.loops && ' With greedy actions, observations and rewards stand still or repeat in a cycle.',
    stuck && !endsEarly && ` The policy keeps action ${stuck.action} at its ${stuck.bound} bound.`,
    endsEarly ? ` ${earlyEndText(endsEarly)}` : quits && ' The policy ends its episodes at once.',
    randomSuccessRate !== undefined && ` Random actions succeed more often (${percent(randomSuccessRate)}), but earn no more.`,
    hiddenState && !endsEarly && ' Earlier observations predict what the present one does not.',
  ]
  return sentences.filter(Boolean).join('')
}

export function earlyEndText({ length, randomLength }: NonNullable<Findings['endsEarly']>): string {
  const [own, random] = [plural(Math.round(length), 'step'), count(Math.round(randomLength))]
  return `Steps cost reward, and the policy ends its episodes after ${own}, where random actions last ${random}.`
}

/**
 * The advice that follows "Next: " in a summary. `taking` says how to get the best policy, which is advised only if that policy is known to
 * be better than chance. `wasSolved` is true if the run reached its threshold and then continued training.
 */
export function nextStep(figures: Figures, taking: string, wasSolved = false): string {
  const { mean, learned, improving, reason, randomMean, successRate, opponent } = figures
  const hasReachedGoal = reason === 'solved' || reason === 'success'
  if (reason === 'failed') return 'follow the advice of the error, or fix its cause and resume the run.'
  // More steps of the same training would do more harm. Only a summary with `last` describes a policy that has escaped that harm.
  if (isSpoiled(figures)) return figures.last && learned !== false ? `${spoiledAdvice()} Otherwise ${taking}` : spoiledAdvice()
  if (successRate !== 0 && ((wasSolved && learned === null) || (mean !== null && hasReachedGoal && learned !== false))) return taking
  if (figures.findings?.loops) return `${ADVICE.looping}. Otherwise give the episodes a time limit, and ${ADVICE.longer}.`
  if (mean === null) return 'train for longer. If the episodes never end, give them a time limit.'
  if (opponent !== undefined && !learned) return gameAdvice(figures)
  const suggested = figures.findings?.suggestedAlgorithm
  const instead = suggested ? `, or try a new run with ${flag('algo', suggested)}, which often needs fewer steps` : ''
  const longer = `${ADVICE.longer}${instead}.`
  const pieces = remedies(figures).map((piece) => (piece === ADVICE.longer ? longer : `${piece}.`))
  // The policy may be as good as the task allows, so advice that begins with "if" is followed by the usual step.
  if (learned && pieces.length === 0) pieces.push(...doubts(figures).map((piece) => `${piece}.`), improving ? longer : taking)
  if (pieces.length > 0) return pieces.slice(0, MOST_PIECES).join(' Otherwise ')
  if (improving) return longer
  if (randomMean !== null) return 'train for longer, which also leaves time for more episodes.'
  return 'compare the return with that of random actions or a rule, because the policy may be no better.'
}

/** Self-play does not aim to exploit a fixed opponent, so a return against one is no evidence of a fault in the game. */
function gameAdvice({ exploitability }: Figures): string {
  if (exploitability !== undefined) return 'judge the policy by its exploitability, and train for longer while that falls.'
  const how = byCaller({
    shell: 'grapevine eval --opponent',
    python: 'policy.evaluate(opponent=...)',
    typescript: 'policy.evaluate({ opponent })',
  })
  return `play the policy against an earlier one (${how}), and train for longer while it wins.`
}

/** What may be wrong although the policy has learned. */
function doubts({ findings = {} }: Figures): string[] {
  return [findings.truncationsVary && ADVICE.truncation, findings.rarelySucceeds && ADVICE.rare].filter(
    (piece) => typeof piece === 'string',
  )
}

/** The advice for which the run has given evidence, the most probable cause first. Empty if nothing is known to be wrong. */
function remedies(figures: Figures): string[] {
  const { learned, improving, successRate, inEvalEnv, findings = {} } = figures
  const { hiddenState, stuck, quits, endsEarly, truncationsVary, randomSuccessRate, likeConstant, actionsMatter } = findings
  if (findings.staysEnded) return [ADVICE.reset, ADVICE.invalid]
  const isUnlearned = learned === false || findings.narrowWin === true
  const neverSucceeds = successRate === 0
  const isMisled = randomSuccessRate !== undefined
  const isUnrewarded = isUnlearned && figures.std === 0 && figures.mean === figures.randomMean && figures.mean === figures.constantMean
  const isYoung = figures.steps < YOUNG_STEPS[figures.reason === 'stopped' ? 'stopped' : 'other']
  const causes: string[] = [
    truncationsVary && (isUnlearned || neverSucceeds || endsEarly) && ADVICE.truncation,
    endsEarly ? ADVICE.quitting : quits && isUnlearned && ADVICE.invalid,
    isMisled && ADVICE.misleading,
    // The causes above rest on what the episodes did. Those below may only show that the policy has not had the time to learn.
    isYoung && (isUnlearned || neverSucceeds) && !endsEarly && !isMisled && ADVICE.longer,
    neverSucceeds ? ADVICE.exploring : isUnrewarded && ADVICE.unrewarded,
    // The test for a hidden state has seen only the few steps of the failing episodes.
    hiddenState && !endsEarly && `try a new run with a recurrent layer (${assignment('memory', MEMORY_UNITS)})`,
    neverSucceeds && learned && !improving && !isMisled && !endsEarly && ADVICE.misleading,
  ].filter((piece) => typeof piece === 'string')
  if (isUnlearned && !causes.some((piece) => piece !== ADVICE.longer)) {
    if (stuck) causes.push(ADVICE.stuck)
    else if (inEvalEnv) causes.push(ADVICE.generalising, 'check the reward')
    else if (likeConstant) causes.push(ADVICE.constant)
    else causes.push(actionsMatter ? ADVICE.observation : ADVICE.reward)
  }
  if (causes.length === 0 && figures.baseline && ruleVerdict(figures.baseline, figures.randomMean) === 'worse')
    return [ADVICE.longer, ADVICE.cloning]
  // More steps do not help a policy that the reward leads astray.
  const mayNeedSteps = causes.length > 0 && !endsEarly && !isMisled && (improving || !learned) && !causes.includes(ADVICE.longer)
  return mayNeedSteps ? [...causes, ADVICE.longer] : causes
}

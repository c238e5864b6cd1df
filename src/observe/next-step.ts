/** The advice at the end of a summary, and the findings that it rests on. */
import type { RunSummary } from '../ports/summary.ts'
import { assignment } from '../util/advice.ts'

type Figures = Omit<RunSummary, 'lines'>

/** The units of the recurrent layer that is advised. */
const MEMORY_UNITS = 64

/** One sentence for each problem that training has noticed. Each sentence begins with a space. */
export function findingsText({ findings: { hiddenState, stuck, quits } = {} }: Figures): string {
  const sentences = [
    stuck && ` The policy keeps action ${stuck.action} at its ${stuck.bound} bound.`,
    quits && ' The policy ends its episodes at once.',
    hiddenState && ' Earlier observations predict what the present one does not.',
  ]
  return sentences.filter(Boolean).join('')
}

/**
 * The advice that follows "Next: " in a summary. `taking` says how to get the best policy, which is advised only if that policy is known to
 * be better than chance. `wasSolved` is true if the run reached its threshold and then continued training.
 */
export function nextStep(figures: Figures, taking: string, wasSolved = false): string {
  const { mean, learned, improving, reason, randomMean, findings = {} } = figures
  if (reason === 'failed') return 'follow the advice of the error, or fix its cause and resume the run.'
  if (wasSolved && learned === null) return taking
  if (mean === null) return 'train for longer. If the episodes never end, give them a time limit.'
  if ((reason === 'solved' || reason === 'success') && learned !== false) return taking
  const memory = `a new run with a recurrent layer (${assignment('memory', MEMORY_UNITS)})`
  if (findings.hiddenState) return `try ${memory}${improving || !learned ? ', or train for longer' : ''}.`
  if (learned === false) return `${remedy(figures)} Also try more steps${findings.hiddenState === false ? `, or ${memory}` : ''}.`
  if (improving) return 'train for longer.'
  if (learned) return taking
  if (randomMean !== null) return 'train for longer, which also leaves time for more episodes.'
  return 'compare the return with that of random actions or a rule, because the policy may be no better.'
}

/** The advice for a policy that does not beat random or constant actions. */
function remedy({ inEvalEnv, findings: { quits, stuck } = {} }: Figures): string {
  if (quits) return 'check that ending an episode costs more than continuing it, and mask the actions that are invalid.'
  if (stuck) return "if that bound is not the best action, narrow the action's range to what is useful, and check the reward."
  if (inEvalEnv)
    return 'if the training return is good, the policy does not generalise, so train on more varied data; otherwise check the reward.'
  return 'check that the reward depends on the actions, and that the observation shows what the policy needs.'
}

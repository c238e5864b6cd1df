/** The run as a whole: its summary, return and state. */
import { byId, element, write } from './format.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */

/**
 * The mean training return of the peers that are running. Once none is, each peer counts by its steps, so that the old return of one that
 * left early weighs little.
 * @param {LinkedStatus} standing
 */
export function returnOfRun({ contributions = [], returnMean }) {
  const known = contributions.filter((each) => each.returnMean !== null)
  const running = known.filter(({ state }) => state === 'running')
  const counted = running.length > 0 ? running.map((each) => ({ ...each, steps: 1 })) : known
  const steps = counted.reduce((sum, each) => sum + each.steps, 0)
  return steps === 0 ? returnMean : counted.reduce((sum, each) => sum + each.steps * (each.returnMean ?? 0), 0) / steps
}

/** What the run is doing if this peer does not train, or null if it does. @param {LinkedStatus} standing */
export function stateOfOthers({ stopped, observing, contributions, summary, launched }) {
  if (!stopped && !(observing && contributions)) return null
  const states = (contributions ?? []).map(({ state }) => state)
  if (states.includes('running')) return observing && !stopped ? 'following, not learning' : 'training on other machines'
  if (states.includes('unknown') && (launched || !summary?.reason)) return 'unknown'
  if (states.includes('frozen')) return 'frozen'
  return (summary?.reason ? summary.reason === 'failed' : states.includes('failed')) ? 'failed' : 'finished'
}

/** @param {LinkedStatus} standing */
export function showWholeRun({ summary, contributions, peer, stopped }) {
  byId('tile-rate').parentElement?.toggleAttribute('hidden', stopped === true)
  byId('summary').hidden = summary === undefined
  const lines = summary?.lines ?? []
  // Unchanged text is not replaced, so that a selection stays.
  if (byId('summary-lines').textContent !== lines.join(''))
    byId('summary-lines').replaceChildren(...lines.map((line) => element('p', '', line)))
  byId('evaluation-card').hidden = !summary?.inEvalEnv
  if (summary?.inEvalEnv) write(byId('returns-title'), 'Training return')
  if (stopped && contributions && !contributions.find(({ id }) => id === peer)?.steps)
    write(byId('training-title'), 'Training of the peer with the most steps')
}

/** The run as a whole: its summary, state, time and standing warnings, from the status's `wholeRun`. */
import { byId, element, write } from '../../charts/elements.js'
import { clock } from '../../charts/numbers.js'
import { HEADINGS } from '../../charts/titles.js'
import { peerLabel } from './names.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */

/** The run's peers, if it has others than this one. @param {LinkedStatus} standing */
export function peersOfRun({ wholeRun, peer }) {
  return wholeRun?.peers.some(({ id }) => id !== peer) ? wholeRun.peers : []
}

/** What the run is doing if this peer does not train, or null if it does. @param {LinkedStatus} standing */
export function stateOfOthers(standing) {
  const { stopped, observing, summary, launched, wholeRun } = standing
  const states = (stopped ? (wholeRun?.peers ?? []) : peersOfRun(standing)).flatMap(({ state, trusted }) =>
    trusted ? (state === 'paused' ? 'running' : state) : [],
  )
  if (!stopped && !(observing && states.length > 0)) return null
  if (states.includes('running')) return observing && !stopped ? 'following, not learning' : 'training on other machines'
  if (states.includes('unknown') && (launched || !summary?.reason)) return 'unknown'
  if (states.includes('frozen')) return 'frozen'
  return (summary?.reason ? summary.reason === 'failed' : states.includes('failed')) ? 'failed' : 'finished'
}

/** @param {LinkedStatus} standing */
export function showWholeRun(standing) {
  const { summary, wholeRun, peer, stopped, alerts } = standing
  const { seconds = 0, secondsLeft = null, stepsPerSecond = null, peers = [] } = wholeRun ?? {}
  byId('tile-rate').parentElement?.toggleAttribute('hidden', stopped === true && stepsPerSecond === null)
  byId('tile-time').parentElement?.toggleAttribute('hidden', seconds === 0)
  write(byId('tile-time'), clock(seconds))
  write(byId('tile-left'), secondsLeft === null ? '' : `about ${clock(secondsLeft)} left`)
  const warnings = peers.flatMap(({ id, warnings: own }) =>
    own.flatMap(({ code, message }) =>
      id === peer && alerts.some((alert) => alert.code === code) ? [] : `${peerLabel(id ?? '')}: ${message}.`,
    ),
  )
  showLines('warnings', warnings)
  byId('summary').hidden = summary === undefined
  showLines('summary-lines', summary?.lines ?? [])
  byId('evaluation-card').hidden = !summary?.inEvalEnv
  if (stopped && peersOfRun(standing).length > 0 && !peers.find(({ id }) => id === peer)?.steps)
    write(byId('training-title'), `${HEADINGS.training} of one peer on a host`)
}

/** A place without lines is hidden. Unchanged text is not replaced, so that a selection stays. @param {string} id @param {readonly string[]} lines */
export function showLines(id, lines) {
  byId(id).hidden = lines.length === 0
  if (byId(id).textContent !== lines.join('')) byId(id).replaceChildren(...lines.map((line) => element('p', '', line)))
}

/** What the page says of the peer and its run now, as a function of the last status and its age. Pure functions only. */
import { stateOfOthers } from './whole-run.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */

/** A status comes every second. After this many seconds without one, its speeds and states no longer count as current. */
const SILENT_SECONDS = 10

/**
 * Returns the status to show, and the peer's state as a class and a text.
 * @param {LinkedStatus} status @param {number} ageSeconds @param {boolean} isLost whether the connection to the daemon is broken
 * @returns {{ status: LinkedStatus, look: string, text: string }}
 */
export function present(status, ageSeconds, isLost) {
  const end = status.ending && (status.ending.hasFailed ? 'failed' : 'finished')
  if (end) return { status: atRest(status, end), look: end === 'failed' ? 'lost' : 'over', text: end }
  if (isLost || ageSeconds > SILENT_SECONDS)
    return { status: atRest(status, 'unknown'), look: 'lost', text: isLost ? 'connection lost' : `no news for ${Math.round(ageSeconds)} s` }
  if (status.paused && !status.stopped) return { status, look: 'paused', text: 'paused' }
  if (!status.stopped && status.alerts.some(isWaiting)) return { status, look: 'paused', text: 'waiting for its environment' }
  const own = status.observing
    ? 'following, not learning'
    : status.relayedOnly
      ? 'learning alone: reached only through a relay'
      : 'learning'
  const text = stateOfOthers(status) ?? own
  return {
    status,
    text,
    look: text === 'failed' || text === 'frozen' ? 'lost' : text === 'finished' || text === 'unknown' ? 'over' : 'learning',
  }
}

/** @param {{ code: string }} warning */
function isWaiting({ code }) {
  return code === 'environment_away'
}

/** The status without what only a running peer can know. @param {LinkedStatus} status @param {'failed' | 'finished' | 'unknown'} own */
function atRest(status, own) {
  const { wholeRun, peer, stopped } = status
  const peers = (wholeRun?.peers ?? []).map((one) => {
    const isPresent = one.state === 'running' || one.state === 'paused'
    const warnings = one.warnings.filter((warning) => !isWaiting(warning))
    return { ...one, warnings, stepsPerSecond: null, state: one.id === peer && !stopped ? own : isPresent ? 'unknown' : one.state }
  })
  const alerts = status.alerts.filter((alert) => !isWaiting(alert))
  const resting = wholeRun && { wholeRun: { ...wholeRun, peers, stepsPerSecond: null, secondsLeft: null } }
  return /** @type {LinkedStatus} */ ({ ...status, ...resting, alerts, stopped: true, stepsPerSecond: null })
}

/**
 * The mean return of the run's trusted peers. A guest, whose return is no part of that, shows its own while it trains.
 * @param {LinkedStatus} status
 */
export function currentReturn(status) {
  const { wholeRun, returnMean, stopped, peer } = status
  const isGuest = wholeRun?.peers.find(({ id }) => id === peer)?.trusted === false
  return (isGuest && !stopped ? returnMean : wholeRun?.returnMean) ?? returnMean ?? wholeRun?.returnMean
}

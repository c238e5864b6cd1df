/** Which way this peer works with the others, why, where its time goes, and what r means. The daemon decides, and words the reason. */
import { byId, write } from './format.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */

const WAYS = {
  gradients: 'Gradient averaging',
  rollouts: 'Shared rollouts',
  samples: 'Averaging, with shared experience',
  rounds: 'Rounds with a common start',
  search: 'Hyperparameter search',
  averaging: 'Parameter averaging',
}

/** @param {LinkedStatus} standing */
export function showCooperation({
  peers,
  way = 'averaging',
  cooperation,
  rounds,
  group,
  collecting,
  forecast,
  search,
  stopped,
  contributions,
}) {
  byId('swarm-card').hidden = stopped === true
  const alone = !peers.some(({ state }) => state === 'alive')
  const together = !alone ? WAYS[way] : peers.length === 0 && !contributions ? 'No other peers yet' : 'No other peer is alive'
  write(byId('swarm-way'), search === undefined ? together : WAYS.search)
  // Where this peer shares no rollouts, the forecast would repeat the reason.
  const reasons = [cooperation, (group?.times ?? collecting) === undefined ? undefined : forecast].filter((text) => text !== undefined)
  write(byId('swarm-line'), reasons.map((text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`).join(' '))
  showTimes(group?.times)
  showRounds(rounds)
}

/** @param {NonNullable<LinkedStatus['group']>['times']} times */
function showTimes(times) {
  byId('swarm-times').hidden = !times
  if (!times) return
  for (const stage of /** @type {const} */ (['collecting', 'updating', 'waiting'])) {
    const share = `${Math.round(100 * times[stage])}%`
    byId(`swarm-${stage}-bar`).style.setProperty('--share', share)
    write(byId(`swarm-${stage}`), share)
  }
}

/** @param {LinkedStatus['rounds']} rounds */
function showRounds(rounds) {
  byId('swarm-r').hidden = !rounds
  if (!rounds) return
  const { r, peers: most } = rounds
  byId('swarm-r-bar').style.setProperty('--share', `${(100 * Math.max(0, r - 1)) / Math.max(1, most - 1)}%`)
  write(
    byId('swarm-r-line'),
    `Why: together, what the ${most} peers learn is worth r = ${r.toFixed(1)} independent changes. The higher r, the more a longer common step gains over plain averaging.`,
  )
  write(byId('swarm-r-most'), `${most}: all independent`)
}

/** Which way this peer works with the others, why, and where its time goes. The daemon decides, and words the reason. */
import { byId, write } from '../../charts/elements.js'
import { peersOfRun } from './whole-run.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */

const WAYS = {
  gradients: 'Gradient averaging',
  rollouts: 'Shared replay',
  samples: 'Averaging, with shared experience',
  search: 'Hyperparameter search',
  averaging: 'Parameter averaging',
}

/** @param {LinkedStatus} standing */
export function showCooperation(standing) {
  const { peers, way = 'averaging', rule, cooperation, group, collecting, forecast, search, stopped } = standing
  const name = way === 'averaging' && rule === 'changes' ? 'The gossip of changes' : WAYS[way]
  byId('swarm-card').hidden = stopped === true
  const alone = !peers.some(({ state }) => state === 'alive')
  const together = !alone ? name : peers.length === 0 && peersOfRun(standing).length === 0 ? 'No other peers yet' : 'No other peer is alive'
  write(byId('swarm-way'), search === undefined ? together : WAYS.search)
  // Where this peer shares no transitions, the forecast would repeat the reason.
  const reasons = [cooperation, (group?.times ?? collecting) === undefined ? undefined : forecast].filter((text) => text !== undefined)
  write(byId('swarm-line'), reasons.map((text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`).join(' '))
  showTimes(group?.times)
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

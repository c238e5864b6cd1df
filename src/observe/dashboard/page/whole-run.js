/** The run as a whole: its summary, and what each trusted peer has contributed, whether that peer is running or has finished. */
import { byId, compact, element, mean, percent, write } from './format.js'
import { peerLabel } from './names.js'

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
export function stateOfOthers({ stopped, observing, contributions, summary }) {
  if (!stopped && !(observing && contributions)) return null
  const states = (contributions ?? []).map(({ state }) => state)
  if (states.includes('running')) return observing && !stopped ? 'following, not learning' : 'training on other machines'
  if (states.includes('unknown')) return 'unknown'
  if (states.includes('frozen')) return 'frozen'
  return (summary?.reason ? summary.reason === 'failed' : states.includes('failed')) ? 'failed' : 'finished'
}

/** @param {LinkedStatus} standing */
export function showWholeRun({ summary, contributions, peer, stopped }) {
  byId('tile-rate').parentElement?.toggleAttribute('hidden', stopped === true)
  byId('summary').hidden = summary === undefined
  replace('summary-lines', summary?.lines ?? [], (line) => element('p', '', line))
  byId('evaluation-card').hidden = !summary?.inEvalEnv
  if (summary?.inEvalEnv) write(byId('returns-title'), 'Training return')
  byId('contributions').hidden = contributions === undefined
  if (contributions === undefined) return
  const total = Math.max(
    1,
    contributions.reduce((sum, { steps }) => sum + steps, 0),
  )
  const own = contributions.find(({ id }) => id === peer)?.steps ?? 0
  const others = `The other peers made ${percent(1 - own / total)} of the run's steps.`
  write(byId('contributions-about'), own === 0 ? 'This machine has not trained.' : others)
  if (stopped && own === 0) write(byId('training-title'), 'Training of the peer with the most steps')
  const rows = contributions.map(({ id, name, state, steps, returnMean }) => [
    id === null || id !== peer ? (name ?? peerLabel(id ?? '')) : peerLabel(id),
    state,
    mean(returnMean),
    compact(steps),
    percent(steps / total),
  ])
  replace('contributions-rows', rows, (cells) => {
    const row = element('tr')
    row.append(...cells.map((text, i) => element('td', i > 1 ? 'number' : '', text)))
    return row
  })
}

/**
 * Replaces the children of `id`, unless their text is unchanged, so that a selection stays.
 * @template {string | string[]} Item @param {string} id @param {readonly Item[]} items @param {(item: Item) => HTMLElement} make
 */
function replace(id, items, make) {
  if (byId(id).textContent !== items.flat().join('')) byId(id).replaceChildren(...items.map(make))
}

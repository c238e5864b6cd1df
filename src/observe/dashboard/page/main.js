/** The dashboard's entry point. It fetches the run's history once, and then draws the page again from each status that the daemon sends. */

import { byId, element, write } from '../../charts/elements.js'
import { compact, count, mean, percent } from '../../charts/numbers.js'
import { EVALUATION, SUCCESS_RATE } from '../../charts/titles.js'
import { command, follow, read } from './connection.js'
import { showCooperation } from './cooperation.js'
import { Curves } from './curves.js'
import { sure } from './dialogs.js'
import { Events } from './events.js'
import { learnPeers, peerLabel } from './names.js'
import { PeerTable, showFailed } from './peers.js'
import { Policy } from './policy.js'
import { currentReturn, present } from './present.js'
import { Swarm } from './swarm.js'
import { showLines, showWholeRun, stateOfOthers } from './whole-run.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */
/** @typedef {import('../history.ts').TimedEvent} TimedEvent */

/** How long the answer to a button stays, in milliseconds. */
const ANSWER_MS = 8_000

const curves = new Curves()
const events = new Events()
const swarm = new Swarm()
const policy = new Policy()
const table = new PeerTable(
  (id) => void press('ban', { peer: id }, `Ban ${peerLabel(id)} (${id})? This peer will no longer exchange anything with it.`),
)
/** @type {readonly string[]} */
let commands = []
/** The last status, and when it came. @type {{ status: LinkedStatus, atMs: number } | null} */
let news = null
/** The answer to the last button that was pressed. */
let answer = { text: '', untilMs: 0 }
/** Consensus distances that learning bears. @type {{ target: number, danger: number } | undefined} */
let bearable
let lost = false
/** @type {import('./search/panel.js').SearchPanel | undefined} */
let search

async function begin() {
  try {
    const [standing, points, returns, journal, facts, open] = await Promise.all(
      ['/api/status', '/api/curves', '/api/returns', '/api/events', '/api/run', '/api/invitation'].map(read),
    )
    commands = open.commands
    bearable = facts.consensus
    const trial = facts.manifest.environment?.options?.trialEpisodes
    if (trial) write(byId('returns-about'), `Last 100 trials of each peer; each return is the sum over ${trial} episodes.`)
    learnPeers(standing)
    if (standing.search !== undefined) search ??= new (await import('./search/panel.js')).SearchPanel(curves)
    curves.start(points, returns, standing.peer)
    events.start(journal)
    curves.mark(journal)
    hear(standing)
    showFacts('manifest', facts.manifest)
    showFacts('settings', facts.settings)
    showInvitation(open.invitation)
    policy.start(open.plays)
    if (open.board) new (await import('./board/board.js')).Board()
    for (const button of document.querySelectorAll('[data-command]')) {
      button.addEventListener('click', () => void press(/** @type {HTMLElement} */ (button).dataset.command ?? ''))
    }
    follow('/api/stream', { points: (more) => curves.add(more), events: take, status: hear, lost: connection })
    setInterval(() => news && performance.now() - news.atMs > 2_000 && show(), 1_000)
  } catch (error) {
    showLines('notice', [`This page cannot reach its daemon: ${message(error)} It tries again.`])
    setTimeout(() => void begin(), 2_000)
  }
}

/** @param {TimedEvent[]} list */
function take(list) {
  events.add(list)
  curves.mark(list)
  for (const { event } of list) if (event.event === 'mix') swarm.mixed(event.with)
}

/** @param {boolean} broken */
function connection(broken) {
  lost = broken
  show()
}

/** @param {LinkedStatus} status */
function hear(status) {
  // Another run, or another start of this one, has taken the address.
  if (news !== null && status.openedAtUnixMs !== news.status.openedAtUnixMs) return location.reload()
  news = { status, atMs: performance.now() }
  show()
}

function show() {
  if (news === null) return
  const { status: standing, look, text } = present(news.status, (performance.now() - news.atMs) / 1_000, lost)
  const { ending, alerts } = standing
  write(byId('state'), text)
  byId('state').className = `state ${look}`
  const answered = performance.now() < answer.untilMs ? answer.text : ''
  showLines('notice', [ending?.message ?? '', answered, ...alerts.map((alert) => alert.message)].filter(Boolean))
  if (ending) {
    byId('invite').hidden = true
    policy.end()
  }
  learnPeers(standing)
  const { name, algorithm, environment, peerName, run, opponent } = standing
  if (opponent !== undefined) write(byId('returns-about'), `Last 100 games of each peer against ${opponent}, half in each seat.`)
  write(byId('run-name'), name)
  document.title = `${name} · Grapevine`
  const parts = [
    name === environment ? algorithm : `${algorithm} on ${environment}`,
    peerName && `peer ${peerName}`,
    `run ${run.slice(0, 12)}`,
  ]
  write(byId('run-line'), parts.filter(Boolean).join(' · '))
  byId('invite-trust').hidden = standing.trusts !== 'invited'
  showFigures(standing)
  showWholeRun(standing)
  showCooperation(standing)
  showFailed(standing)
  swarm.show(standing)
  curves.show(standing)
  if (standing.search !== undefined) void search?.show(standing.search)
  table.show(standing, commands.includes('ban'))
  showButtons(standing)
}

/** @param {LinkedStatus} standing */
function showFigures(standing) {
  const { peer: self, peers, trusts, wholeRun } = standing
  const alive = peers.filter((peer) => peer.state === 'alive')
  const consensusDistance = alive.length === 0 ? null : standing.consensusDistance
  // The total is the sum of the run's rows, so this peer's part of it must be its own row.
  const own = wholeRun?.peers.find(({ id }) => id === self)
  const [steps, stepsPerSecond] = [own?.steps ?? standing.steps, own?.stepsPerSecond ?? null]
  const totals = wholeRun ?? standing
  const trains = stateOfOthers(standing) === null
  const isShared = trains && totals.steps !== steps
  const figures = {
    return: `${standing.returnBound ? { lower: '≥ ', upper: '≤ ' }[standing.returnBound] : ''}${mean(currentReturn(standing))}`,
    evaluation: mean(standing.summary?.source === 'evaluation' ? standing.summary.mean : curves.latest(EVALUATION)),
    success: percent(totals.successRate ?? standing.successRate ?? curves.latest(SUCCESS_RATE)),
    steps: compact(totals.steps),
    episodes: steps === 0 && !trains ? '' : `${count(standing.episodes)} episodes here`,
    'swarm-steps': isShared ? `this peer: ${compact(steps)} steps` : '',
    rate: compact(totals.stepsPerSecond ?? standing.stepsPerSecond),
    updates: trains ? `${count(standing.updates)} updates so far` : '',
    'swarm-rate': isShared && stepsPerSecond !== null ? `this peer: ${compact(stepsPerSecond)}/s` : '',
    peers: String(alive.length),
    known: `alive, of ${peers.length} known`,
    trusted: trusts === undefined || alive.length === 0 ? '' : `${alive.filter((peer) => peer.trusted).length} trusted`,
    distance: percent(consensusDistance),
    apart: apart(consensusDistance),
  }
  for (const [name, text] of Object.entries(figures)) write(byId(`tile-${name}`), text)
  for (const place of document.querySelectorAll('[data-needs-peers]'))
    place.toggleAttribute('hidden', peers.length === 0 || standing.stopped === true)
}

/** @param {LinkedStatus} standing */
function showButtons({ paused, ending }) {
  for (const button of /** @type {NodeListOf<HTMLButtonElement>} */ (document.querySelectorAll('[data-command]'))) {
    const what = button.dataset.command ?? ''
    // A tab that has left can still save its policy.
    const fits = ending ? what === 'export' : what === 'pause' ? !paused : what === 'resume' ? paused : true
    button.hidden = !fits || !commands.includes(what)
    button.disabled = lost
  }
}

/** What a consensus distance means for learning. @param {number | null} distance */
function apart(distance) {
  if (distance === null) return 'not known at present'
  if (distance === 0) return 'they are identical'
  if (bearable === undefined) return 'of their size'
  if (distance >= bearable.danger) return `they diverge (learning suffers from ${percent(bearable.danger)})`
  if (distance > 2 * bearable.target) return `they drift apart (target ${percent(bearable.target)})`
  return `they agree (target ${percent(bearable.target)})`
}

/** @param {string} name @param {Record<string, string>} [body] @param {string} [question] */
async function press(name, body, question) {
  const asked = name === 'stop' ? 'Stop this peer? The other peers of the run continue.' : question
  try {
    if (asked !== undefined && !(await sure(asked))) return
    if ((await command(name, body)) && name === 'checkpoint') say('The checkpoint is saved.')
  } catch (error) {
    say(message(error))
  }
}

/** @param {{ line: string, word: string, beyondThisMachine: boolean } | null} invitation */
function showInvitation(invitation) {
  if (invitation === null) {
    byId('invite').hidden = true
    return
  }
  byId('invite-line').textContent = invitation.line
  // A training loop joins with an argument of Swarm, not with a command.
  const [paste, lan] = invitation.line.startsWith('join=')
    ? ['Add this to grapevine.Swarm(...) in another training loop', 'lan=True']
    : ['In a clone, type "npm run grapevine --" for "grapevine". Paste this into another terminal', '--lan']
  byId('invite-text').textContent = invitation.beyondThisMachine
    ? `${paste}, on a machine that reaches this one:`
    : `${paste} of this machine; to let others in, start with ${lan}:`
  const code = /** @type {HTMLImageElement} */ (byId('invite-code'))
  code.src = 'api/invitation.svg'
  code.hidden = false
  byId('invite-copy').addEventListener('click', async () => {
    await navigator.clipboard.writeText(invitation.line)
    byId('invite-copy').textContent = 'Copied'
    setTimeout(() => {
      byId('invite-copy').textContent = 'Copy'
    }, 1_500)
  })
}

/** Nested values become paths: `algorithm.hyperparameters.gamma`. @param {string} id @param {unknown} value */
function showFacts(id, value) {
  const list = byId(id)
  list.replaceChildren()
  for (const [name, fact] of flat(value, '')) list.append(element('dt', '', name), element('dd', '', fact))
}

/** @param {unknown} value @param {string} path @returns {[string, string][]} */
function flat(value, path) {
  if (value === null || typeof value !== 'object' || Array.isArray(value)) {
    return [[path, typeof value === 'string' ? value : JSON.stringify(value)]]
  }
  const parts = Object.entries(value)
  if (parts.length === 0) return [[path, '-']]
  return parts.flatMap(([name, part]) => flat(part, path === '' ? name : `${path}.${name}`))
}

/** @param {string} text */
function say(text) {
  answer = { text, untilMs: performance.now() + ANSWER_MS }
  show()
}

/** @param {unknown} error */
function message(error) {
  return error instanceof Error ? error.message : String(error)
}

await begin()

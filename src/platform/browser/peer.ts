/**
 * Entry point of the tab's worker: a complete peer, which keeps running while the page is hidden. It connects over WebSockets to the
 * daemons in its invite token and to the daemons that it learns of from them, and it trains on this thread. It also answers the page's
 * dashboard requests.
 */

import { consensusLevels } from '../../average/period.ts'
import { hasTrials } from '../../envs/contract/options/trials.ts'
import { createLearner } from '../../learn/learner.ts'
import { createNetwork } from '../../network/host.ts'
import { Recorder } from '../../observe/dashboard/recorder.ts'
import type { Ending, Observed } from '../../observe/dashboard/source.ts'
import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import { exchangesOf } from '../../peer/gossip/exchange-graph.ts'
import { joinRun } from '../../peer/joining/join.ts'
import { reportFailedJoin } from '../../peer/joining/report.ts'
import { Keeper } from '../../peer/keeper.ts'
import { Peer } from '../../peer/peer.ts'
import { learnerSettings, type PeerPorts } from '../../peer/run/run.ts'
import { peerStatus } from '../../peer/status.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Log } from '../../ports/log.ts'
import { loadIdentity } from '../../store/identity.ts'
import { nextIncarnation } from '../../store/incarnation.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { decodeInvitation } from '../../wire/invitation.ts'
import { requireOwn } from '../../wire/manifest.ts'
import { MemoryStorage } from '../inline/storage.ts'
import { inlineWorkers } from '../inline/workers.ts'
import { STALL_TICK_MS } from '../node/limits.ts'
import { patientClock } from '../node/patient-clock.ts'
import { systemRandom } from '../node/random.ts'
import { tabClock } from './clock.ts'
import { resumeInTab } from './comeback.ts'
import { createTabLinks } from './lines.ts'
import type { Beginning, FromPeer, LinkResult, LinkSignal, ToPeer } from './messages.ts'
import { BAN_QUERY, tabPath } from './path.ts'
import { tabPace, tabSettings } from './settings.ts'
import { openStorage } from './storage.ts'
import { fetchKernels } from './substitutes/kernels.ts'
import { setDialledRun } from './substitutes/network/transport.ts'
import { loadEnvironment } from './substitutes/on-demand.ts'
import { TimeShare } from './time-share.ts'

/** The folder of a tab's checkpoints, named as in a daemon's data folder. */
const CHECKPOINTS = 'checkpoints'

/** A banned tab only sees its connection close, so it asks the daemon that served its page this often, in milliseconds. */
const BAN_CHECK_MS = 3_000

const BANNED = 'The peer that invited this tab has banned it, so it no longer trains.'

function everyTick(tick: () => void): () => void {
  const timer = setInterval(tick, STALL_TICK_MS)
  return () => clearInterval(timer)
}

const tell = (message: FromPeer) => postMessage(message)
const lines = createTabLinks(tell)
let answers: ((message: Exclude<ToPeer, { begin: Beginning } | LinkSignal | LinkResult>) => void) | null = null

addEventListener('message', ({ data }: MessageEvent<ToPeer>) => {
  if ('begin' in data) void begin(data.begin).catch((error: unknown) => tell({ ended: messageOf(error) }))
  else if ('line' in data) lines.heard(data)
  else answers?.(data)
})

async function begin({ invitation, place, share }: Beginning): Promise<void> {
  const invited = decodeInvitation(invitation)
  await fetchKernels()
  setDialledRun(invited.run)
  const clock = patientClock(tabClock, everyTick)
  const listeners = new Set<(event: PeerEvent) => void>()
  const early: PeerEvent[] = []
  const emit = (event: PeerEvent) => {
    if (listeners.size === 0) early.push(event)
    for (const listener of listeners) listener(event)
  }
  const warn = (code: string, message: string) => emit({ event: 'warning', code, message })
  const storage = await openStorage(`peer-${place}`).catch((error: unknown) => {
    warn('nothing_kept', `After a reload this tab will be another peer and start over. ${messageOf(error)}`)
    return new MemoryStorage()
  })
  const network = createNetwork({
    identitySeed: await loadIdentity(storage, systemRandom),
    listen: [],
    announce: [],
    mdns: false,
    swarmKey: invited.swarmKey,
    lines,
    clock,
    random: systemRandom,
    log: console as Log,
  })
  const { signal } = new AbortController()
  const settings = tabSettings(invited)
  const timeShare = new TimeShare(share)
  // Yield to the event loop after each update, so that network messages are handled.
  const pace = { updateMs: 0, sliceUpdates: 1, steps: timeShare }
  const makeCore = async (ofRun: LearnerSettings) => {
    requireTabRun(ofRun)
    const core = await createLearner(ofRun)
    const update = core.update.bind(core)
    core.update = () => {
      const beganMs = clock.now()
      update()
      timeShare.worked(clock.now() - beganMs)
    }
    return core
  }
  const ports: PeerPorts = {
    network,
    clock,
    random: systemRandom,
    log: console as Log,
    storage,
    workers: inlineWorkers(clock, pace, makeCore),
    withEnvironment: (own, { environment }) => loadEnvironment(environment.id).then(() => own),
  }
  await network.start(signal)
  const isBanned = () =>
    fetch(`${tabPath(invited.run)}${BAN_QUERY}${network.id}`)
      .then(async (response) => (await response.json()) === true)
      .catch(() => false)
  if (await isBanned()) return network.stop().then(() => tell({ ended: BANNED }))
  const kept = (await storage.list(CHECKPOINTS)).length > 0
  const back = kept ? await resumeInTab(invited, settings, ports, signal, warn) : null
  const giveUp = (error: unknown) => reportFailedJoin(network, error, null).then(() => Promise.reject(error))
  const { run, joined: adopted } = back ?? (await joinRun(invited.addresses, settings, ports, signal, warn).catch(giveUp))
  const incarnation = await nextIncarnation(storage, clock.unixSeconds())
  const peer = new Peer(run, ports, {
    incarnation,
    ...tabPace,
    knownAddresses: invited.addresses,
    waitForPeers: 0,
    trust: settings.trust,
    // A tab does not hold the run's secret, with which peers prove that they can be trusted. It only forwards other peers' proofs.
    credential: { secret: null, name: null },
    adopted,
    onIdentityTaken: () => void leave('While this tab slept, another one replaced it; reload the page to take part as one more peer.'),
    emit,
  })
  const startedAtMs = clock.now()
  let keeper: Keeper | null = null
  let ending: Ending | null = null
  /** The learner is only paused, so that its policy can still be saved. */
  const leave = async (message: string, hasFailed = false) => {
    if (ending !== null) return
    ending = { hasFailed, message }
    clearInterval(banCheck)
    await peer.training.pause().catch(() => undefined)
    const unsaved = await keeper?.saveLast()
    if (unsaved) warn('checkpoint_failed', `No last checkpoint could be written. ${unsaved.reason}`)
    await Promise.all([keeper?.end(true), peer.stop()])
    await network.stop()
  }
  const banCheck = setInterval(async () => {
    const hasInviter = network.peers().some(({ id }) => invited.addresses.some((address) => address.endsWith(id)))
    if (!hasInviter && (await isBanned())) void leave(BANNED)
  }, BAN_CHECK_MS)
  run.learner.failed.catch((error: unknown) => leave(messageOf(error), true))
  const manifest = requireOwn(run.manifest)
  const status = (): PeerStatus => peerStatus(peer, ports, clock.now() - startedAtMs)
  const observed: Observed = {
    status,
    ending: () => ending,
    statistics: () => run.learner.progress().statistics,
    learnerCpuMs: () => null,
    facts: {
      manifest,
      settings: { minPeriodMs: settings.minPeriodMs, checkpointSeconds: settings.checkpointMs / 1_000 },
      consensus: consensusLevels(manifest.algorithm.id),
    },
    invitation: () => null,
    links: null,
    exchanges: (now) => exchangesOf(now, manifest.averaging.partner),
    on: (listener) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    commands: {
      pause: () => peer.training.pause(),
      resume: () => peer.training.resume(),
      stop: () => leave('You have left the swarm; reload the page to come back.'),
    },
    watch: null,
  }
  const page = { size: 0, send: (name: string, data: unknown) => tell({ stream: 'peer', name, data }) }
  const recorder = new Recorder(observed, page)
  const reads: Readonly<Record<string, () => unknown>> = {
    ...recorder.routes,
    '/api/invitation': () => ({ invitation: null, commands: [...Object.keys(observed.commands), 'export'], plays: true }),
  }
  const commands: Readonly<Record<string, (peer: string) => unknown>> = { ...observed.commands, export: () => policyFile(run) }
  let stopPlay: (() => void) | null = null
  answers = (message) => {
    if ('share' in message) {
      timeShare.share = message.share
      return
    }
    if ('keep' in message) {
      void keeper?.checkpoint()
      return
    }
    if ('follow' in message) {
      if (message.follow === 'peer') {
        page.size = Number(message.on)
        return
      }
      stopPlay?.()
      const play = learnerSettings(manifest, settings, network.id, true)
      const show = (name: string, data: unknown) => tell({ stream: 'policy', name, data })
      stopPlay = message.on ? playInTab(play, () => peer.recentSnapshot(1_000), clock, show) : null
      return
    }
    const [number, work] =
      'ask' in message ? [message.ask, reads[message.path]] : [message.command, () => commands[message.name]?.(message.peer)]
    void answer(number, async () => {
      if (work === undefined) throw new GrapevineError('not_found', 'local', 'There is nothing here.')
      return work()
    })
  }
  await peer.start()
  for (const event of early) emit(event)
  if (adopted !== null) emit({ event: 'joined', run: run.id, from: adopted.from, version: adopted.version, digest: adopted.digest })
  const addresses = () => peer.membership.addressBook()
  keeper = new Keeper({
    run,
    ports,
    settings,
    incarnation,
    addresses,
    learned: () => peer.learned(),
    runClock: peer.runClock,
    pathOf: () => 'kept in this browser',
    emit,
  })
  keeper.start()
  // These modules are imported last, so that training does not wait for their download. The page needs them only after `joined`.
  const [{ playInTab }, { policyFile }] = await Promise.all([import('./play.ts'), import('./policy-file.ts')])
  tell({ joined: true })
}

function requireTabRun({ search, environment }: LearnerSettings): void {
  if (search === undefined && !hasTrials(environment.options)) return
  const what = search === undefined ? 'train in trials (trialEpisodes)' : 'search'
  throw new GrapevineError('cannot_join', 'local', `A browser tab cannot ${what}; join with grapevine join.`, { obstacle: 'tab' })
}

async function answer(number: number, work: () => Promise<unknown>): Promise<void> {
  try {
    tell({ answer: number, value: await work() })
  } catch (error) {
    tell({ answer: number, error: messageOf(error) })
  }
}

/**
 * The `broadcast` strategy. Each peer gossips its snapshot once per round, and averages with the newest unused snapshot of each of the k
 * senders that it heard:
 *   x += sum_j c_j (theirs_j - mine) / (k + 1)
 * Here c_j are the clip factors, and both vectors are decoded payloads. Other robust rules combine the differences differently. If rounds
 * are evenly spaced, `mine` is this peer's snapshot as of the moment when theirs arrived (average/forward.ts). Each snapshot is used once.
 * With the partner rule `ring` or a graph, only the neighbours' snapshots are used.
 *
 * Unless a simulation makes all peers average at the same instant (lock step), peers receive snapshots at any time, so they average
 * MIXES_PER_ROUND times per round, and k counts the senders of the whole round. A sender that publishes constantly is included in only
 * every third of these steps. The less a snapshot waits, the closer replicas stay: for random walks, the squared distance is 1.6 times that
 * of lock step with one step per round, 1.2 times with two, and the same with four.
 */
import { robustDelta } from '../../../../average/combine.ts'
import { squaredDistance } from '../../../../average/distance.ts'
import { broughtForward, cameEvenly, shareAfter } from '../../../../average/forward.ts'
import { EVEN_ROUNDS } from '../../../../average/limits.ts'
import { isPlainAveraging, NO_OUTER_STEP } from '../../../../average/outer.ts'
import { GRAPH_RULE, graphNamed, graphNeighbours } from '../../../../average/partners/graph.ts'
import { ringNeighbours } from '../../../../average/partners.ts'
import type { PeerId, Verdict } from '../../../../ports/network.ts'
import { parameterTopic } from '../../../../wire/protocol.ts'
import type { PendingFrame } from '../../../membership/remote-peers.ts'
import { MIXES_PER_ROUND } from '../../limits.ts'
import { weighted } from '../mixing.ts'
import type { OwnFrame } from '../own-frames.ts'
import { MAX_FRAME_AGE_MS } from './limits.ts'
import type { Strategy, StrategyContext } from './strategy.ts'

export const broadcast: Strategy = {
  name: 'broadcast',
  rules: ['all', 'ring', GRAPH_RULE],
  start(context) {
    const { network, run, codec, remotes, robust } = context
    const topic = parameterTopic(run.id)
    let published = 0
    let undelivered = 0
    /** When this peer took its last EVEN_ROUNDS end-of-round snapshots. */
    let roundsAtMs: readonly number[] = []
    /** How far our own updates moved us in the last round. */
    let moved: number | null = null
    /** The senders in each of the last few averaging steps, newest first. Together with the next step, these make one round. */
    let lately: readonly (readonly PeerId[])[] = []
    // Some runs average only once per round. Medians need all snapshots at once, and outer momentum works from round to round. A custom
    // training loop updates in bursts; a burst's change would come back from other peers before the loop had averaged, and would count for
    // more than its share.
    const waits =
      (robust !== 'clip' && robust !== 'none') || !isPlainAveraging(run.manifest.averaging.outer ?? NO_OUTER_STEP) || run.manifest.program
    const mixesPerRound = waits ? 1 : MIXES_PER_ROUND
    // If the codec sends only some coordinates, each is averaged so rarely that the drift within one round does not matter, and snapshots
    // are not extrapolated.
    const whole = codec.coordinates(run.parameterCount) === null
    network.subscribe(topic, context.frameBytes, (publisher, bytes) => receive(context, publisher, bytes))

    /**
     * The senders whose next snapshot must wait because they were already averaged in this round. The window is one step short of a round,
     * since rounds vary in length.
     */
    const alreadyAveraged = () => lately.slice(0, Math.max(0, mixesPerRound - 2)).flat()
    const mixAll = async (own: OwnFrame, { within }: Pick<MixOptions, 'within'>) => {
      const options = { evenly: whole && cameEvenly(roundsAtMs), earlier: lately.flat(), except: alreadyAveraged(), within }
      remember(await mix(context, own, options))
    }
    const remember = (mixed: readonly PeerId[]) => {
      lately = [mixed, ...lately].slice(0, mixesPerRound - 1)
    }
    const takeIn = async () => {
      if (moved === null || !remotes.hasPending(alreadyAveraged())) return remember([])
      const own = await context.ownFrame()
      await mixAll({ ...own, moved: Math.max(moved, own.moved ?? 0) }, { within: true })
    }
    return {
      async round({ delivered }) {
        const listeners = network.subscribers(topic).length
        if (listeners === 0 && !remotes.hasPending()) return
        const own = await context.ownFrame()
        roundsAtMs = [...roundsAtMs, own.snapshot.takenAtMs].slice(-EVEN_ROUNDS)
        moved = own.moved
        if (listeners > 0) {
          published++
          if ((await network.publish(topic, own.bytes)) === 0) undelivered++
        }
        // `delivered` is given only in lock step, and resolves once every peer's snapshot has arrived.
        await delivered?.()
        if (delivered !== undefined) lately = []
        await mixAll(own, { within: false })
      },
      ...(waits ? {} : { takeIn }),
      counters: () => ({ published, undelivered }),
    }
  },
}

/** Validates a gossiped frame (gate/frames.ts), and stores it in its sender's record until the next averaging step. */
function receive(context: StrategyContext, id: PeerId, bytes: Uint8Array): Verdict {
  const { remotes, clock } = context
  const result = context.receive(id, bytes)
  if (!result.ok) return result.verdict
  const { author: remote, frame, parameters, moments } = result
  const { normalisers, version, epoch } = frame
  const pending = { parameters, moments, normalisers, version, epoch, bytes: bytes.length, receivedAtMs: clock.now() }
  remotes.hold(remote, pending)
  return 'accept'
}

interface MixOptions {
  /** Whether this peer's rounds are evenly spaced, so that snapshots that have waited can be extrapolated to the present. */
  readonly evenly: boolean
  /** The senders in this round's other averaging steps. They count towards k in each sender's weight. */
  readonly earlier: readonly PeerId[]
  /** The senders to leave out of this averaging step. */
  readonly except: readonly PeerId[]
  /** True for a step in the middle of a round. */
  readonly within: boolean
}

/** Makes one averaging step, and returns the senders that it included. */
async function mix(context: StrategyContext, own: OwnFrame, { evenly, earlier, except, within }: MixOptions): Promise<readonly PeerId[]> {
  const { remotes, clock, clip, robust } = context
  const heard = heardBy(context)
  const pending = remotes.takePending(clock.now(), MAX_FRAME_AGE_MS, except)
  // `isMate` is true for a peer that needs no snapshots, such as a member of this peer's group.
  const received = pending.filter(({ author: { id } }) => (heard?.includes(id) ?? true) && !context.isMate(id))
  const { mine } = own
  if (received.length === 0) {
    // Apply an empty step to close the round, so that its earlier averaging steps are not counted towards the next one.
    if (!within && earlier.length > 0) {
      await context.apply(new Float32Array(mine.length), own, [])
      clip.mixed(own, [], [])
    }
    return []
  }
  const sent = received.map(({ frame }) => against(mine, own.mineFor(frame.epoch), frame.parameters))
  const frames = received.map(({ frame }) => frame)
  const theirs = evenly ? await asOfNow(own, frames, sent) : sent
  const differences = received.map(({ author: remote }, j) => {
    const parameters = theirs[j]!
    return { author: remote.id, norm: Math.sqrt(squaredDistance(parameters, mine)), theirs: sent[j]! }
  })
  const factors = clip.factors(own, differences)
  const votes = new Set([...received.map(({ author }) => author.id), ...earlier]).size + 1
  const delta = new Float32Array(mine.length)
  const share = (received.length + 1) / votes
  robustDelta(
    robust,
    theirs,
    mine,
    delta,
    factors.map((factor) => share * factor),
  )
  const mixed = received.map(({ author: remote, frame }, i) => ({
    author: remote,
    normalisers: frame.normalisers,
    version: frame.version,
    distance: own.norm === 0 ? null : differences[i]!.norm / own.norm,
    bytes: frame.bytes,
    receivedAtMs: frame.receivedAtMs,
    ...weighted(frame.moments, frame.epoch, factors[i]! / votes),
  }))
  await context.apply(delta, own, mixed, within)
  clip.mixed(own, differences, factors, within)
  return received.map(({ author }) => author.id)
}

/** The peers whose snapshots this peer averages with, or null for all. */
function heardBy({ rule, network, view }: StrategyContext): readonly PeerId[] | null {
  const graph = graphNamed(rule)
  if (graph !== null) return graphNeighbours(graph, view(), network.id)
  return rule === 'ring' ? ringNeighbours(view(), network.id) : null
}

/**
 * Returns mine + (theirs - mineThere), so that subtracting `mine` gives the right difference even if their frame has other coordinates.
 * `mineThere` is our own vector with their frame's coordinates.
 */
function against(mine: Float32Array, mineThere: Float32Array, theirs: Float32Array): Float32Array {
  return mineThere === mine ? theirs : theirs.map((value, i) => mine[i]! + (value - mineThere[i]!))
}

/** Extrapolates the received snapshots, assuming that each sender has moved as this peer has since its snapshot arrived. */
async function asOfNow({ snapshot, lastMix }: OwnFrame, frames: readonly PendingFrame[], sent: readonly Float32Array[]) {
  if (frames.every(({ receivedAtMs }) => receivedAtMs >= snapshot.takenAtMs)) return sent
  const last = await lastMix()
  if (last === null) return sent
  return sent.map((parameters, j) => {
    const share = shareAfter(frames[j]!.receivedAtMs, last.takenAtMs, snapshot.takenAtMs)
    return broughtForward(parameters, share, last.parameters, snapshot.parameters)
  })
}

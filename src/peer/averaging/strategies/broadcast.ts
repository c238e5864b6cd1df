/**
 * `broadcast`: each peer publishes its snapshot over gossip once a round, and mixes the newest unused snapshot of each of the k authors it heard:
 * x += sum_j c_j (Q(theirs_j) - Q(mine)) / (k + 1), or what another robust rule makes of them. `mine` is the own snapshot of the moment when theirs
 * came, if rounds come evenly (average/forward.ts). Each pair is used once. With the partner rule `ring` only the two neighbours are heard, with a
 * graph those of the graph.
 *
 * Peers that go at their own pace receive snapshots at any time between two rounds. They mix what came MIXES_PER_ROUND times in each round, and k
 * counts the authors of all mixes of the round; an author that publishes all the time is mixed in every third of them. Replicas stay closer the less
 * a snapshot waits: for random walks, the squared distance is 1.6 times that of lock step with one mix in a round, 1.2 times with two, and the
 * same with four.
 */
import { robustDelta } from '../../../average/combine.ts'
import { squaredDistance } from '../../../average/distance.ts'
import { broughtForward, cameEvenly, shareAfter } from '../../../average/forward.ts'
import { EVEN_ROUNDS } from '../../../average/limits.ts'
import { isPlainAveraging, NO_OUTER_STEP } from '../../../average/outer.ts'
import { GRAPH_RULE, graphNamed, graphNeighbours } from '../../../average/partners/graph.ts'
import { ringNeighbours } from '../../../average/partners.ts'
import type { PeerId, Verdict } from '../../../ports/network.ts'
import { parameterTopic } from '../../../wire/protocol.ts'
import type { PendingFrame } from '../../membership/authors.ts'
import { MIXES_PER_ROUND } from '../limits.ts'
import { weighted } from '../mixing.ts'
import type { OwnFrame } from '../own-frames.ts'
import { MAX_FRAME_AGE_MS } from './limits.ts'
import type { Strategy, StrategyContext } from './strategy.ts'

export const broadcast: Strategy = {
  name: 'broadcast',
  rules: ['all', 'ring', GRAPH_RULE],
  start(context) {
    const { network, run, codec, authors, robust } = context
    const topic = parameterTopic(run.id)
    let published = 0
    let undelivered = 0
    /** When the last EVEN_ROUNDS own snapshots were taken. */
    let roundsAtMs: readonly number[] = []
    /** How far our own updates moved us in the last round. */
    let moved: number | null = null
    /** The authors of each of the last mixes, which together with the next mix make a round. */
    let lately: readonly (readonly PeerId[])[] = []
    // Medians need all snapshots at once, and momentum goes from round to round. A program learns in bursts: what one of them brought would be passed
    // back to it before it is mixed, and count for more than its share.
    const waits =
      (robust !== 'clip' && robust !== 'none') || !isPlainAveraging(run.manifest.averaging.outer ?? NO_OUTER_STEP) || run.manifest.program
    const mixesPerRound = waits ? 1 : MIXES_PER_ROUND
    // Where a codec sends a part of the coordinates, each is mixed too seldom for a round's way to matter.
    const whole = codec.coordinates(run.parameterCount) === null
    network.subscribe(topic, context.frameBytes, (author, bytes) => receive(context, author, bytes))

    /** Authors whose next snapshot waits, because they were mixed in this round: one mix less than a round, as rounds are not of equal length. */
    const hadTheirSay = () => lately.slice(0, Math.max(0, mixesPerRound - 2)).flat()
    const mixAll = async (own: OwnFrame, within: boolean) => {
      const options = { evenly: whole && cameEvenly(roundsAtMs), earlier: lately.flat(), except: hadTheirSay(), within }
      remember(await mix(context, own, options))
    }
    const remember = (mixed: readonly PeerId[]) => {
      lately = [mixed, ...lately].slice(0, mixesPerRound - 1)
    }
    const takeIn = async () => {
      if (moved === null || !authors.hasPending(hadTheirSay())) return remember([])
      const own = await context.ownFrame()
      await mixAll({ ...own, moved: Math.max(moved, own.moved ?? 0) }, true)
    }
    return {
      async round({ delivered }) {
        const listeners = network.subscribers(topic).length
        if (listeners === 0 && !authors.hasPending()) return
        const own = await context.ownFrame()
        roundsAtMs = [...roundsAtMs, own.snapshot.takenAtMs].slice(-EVEN_ROUNDS)
        moved = own.moved
        if (listeners > 0) {
          published++
          if ((await network.publish(topic, own.bytes)) === 0) undelivered++
        }
        await delivered?.()
        if (delivered !== undefined) lately = []
        await mixAll(own, false)
      },
      ...(waits ? {} : { takeIn }),
      counters: () => ({ published, undelivered }),
    }
  },
}

/** Keeps a frame that passes the gate (gate.ts) until it is mixed: it waits in authors.ts. */
function receive(context: StrategyContext, id: PeerId, bytes: Uint8Array): Verdict {
  const { authors, clock } = context
  const result = context.receive(id, bytes)
  if (!result.ok) return result.verdict
  const { author, frame, parameters, moments } = result
  const { normalisers, version, epoch } = frame
  authors.hold(author, { parameters, moments, normalisers, version, epoch, bytes: bytes.length, receivedAtMs: clock.now() })
  return 'accept'
}

interface MixOptions {
  /** Whether own rounds do, so that what waited can be brought forward. */
  readonly evenly: boolean
  /** Authors of the other mixes of this round: they count in the weight of each. */
  readonly earlier: readonly PeerId[]
  /** Authors that are not mixed now. */
  readonly except: readonly PeerId[]
  readonly within: boolean
}

/** Resolves with the authors that were mixed. */
async function mix(context: StrategyContext, own: OwnFrame, { evenly, earlier, except, within }: MixOptions): Promise<readonly PeerId[]> {
  const { authors, clock, clip, robust } = context
  const heard = heardBy(context)
  const pending = authors.takePending(clock.now(), MAX_FRAME_AGE_MS, except)
  // Between peers that make the same updates, an older snapshot that cannot be brought forward would only undo some of them.
  const isOutdated = (id: PeerId, { version }: PendingFrame) => !evenly && context.poolsWith(id) && version < own.snapshot.version
  const received = pending.filter(
    ({ author: { id }, frame }) => (heard?.includes(id) ?? true) && !context.isMate(id) && !isOutdated(id, frame),
  )
  const { mine } = own
  if (received.length === 0) {
    // What was mixed within the round that is over belongs to it.
    if (!within && earlier.length > 0) {
      await context.apply(new Float32Array(mine.length), own, [])
      clip.mixed(own, [], [])
    }
    return []
  }
  const sent = received.map(({ frame }) => against(mine, own.mineFor(frame.epoch), frame.parameters))
  const frames = received.map(({ frame }) => frame)
  const theirs = evenly ? await asOfNow(own, frames, sent) : sent
  const differences = received.map(({ author }, j) => {
    const parameters = theirs[j]!
    return { author: author.id, norm: Math.sqrt(squaredDistance(parameters, mine)), theirs: sent[j]! }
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
  const mixed = received.map(({ author, frame }, i) => ({
    author,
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

/** The peers whose snapshots are mixed; null: all. */
function heardBy({ rule, network, view }: StrategyContext): readonly PeerId[] | null {
  const graph = graphNamed(rule)
  if (graph !== null) return graphNeighbours(graph, view(), network.id)
  return rule === 'ring' ? ringNeighbours(view(), network.id) : null
}

/** Their parameters as if drawn like `mine`: what differs is what differs from `mineThere`, our own as drawn like theirs. */
function against(mine: Float32Array, mineThere: Float32Array, theirs: Float32Array): Float32Array {
  return mineThere === mine ? theirs : theirs.map((value, i) => mine[i]! + (value - mineThere[i]!))
}

/** What was sent, as if its authors had moved since it came as we have. */
async function asOfNow({ snapshot, lastMix }: OwnFrame, frames: readonly PendingFrame[], sent: readonly Float32Array[]) {
  if (frames.every(({ receivedAtMs }) => receivedAtMs >= snapshot.takenAtMs)) return sent
  const last = await lastMix()
  if (last === null) return sent
  return sent.map((parameters, j) => {
    const share = shareAfter(frames[j]!.receivedAtMs, last.takenAtMs, snapshot.takenAtMs)
    return broughtForward(parameters, share, last.parameters, snapshot.parameters)
  })
}

/**
 * Lock-step mode: in each round, all peers make `period` updates and then one averaging step, and all see the same list of peers. Averaging
 * takes no time.
 *
 * With `pairwise` and the partner rule `random`, a step is n/2 consecutive exchanges, each between a uniformly random pair. With other
 * partner rules, it is one exchange for each pair that the rule forms. With any other strategy, all peers make their round simultaneously.
 * Experience is shared at its own interval of updates, even within a round. Peers that form a synchronous group do one all-reduce after
 * another while they train.
 */

import { matching, pairRuleNamed, partnerBy } from '../average/partners.ts'
import { GradientAveraging } from '../peer/gradients/gradients.ts'
import { SampledSharing } from '../peer/sharing/sampled.ts'
import type { PeerId } from '../ports/network.ts'
import { type SeededRandom, seededRandom } from '../util/random.ts'
import type { VirtualClock } from './clock.ts'
import { STEP_LIMIT_MS } from './limits.ts'
import { LockstepHub } from './network/lockstep-network.ts'
import type { SimulatedNode } from './node.ts'
import { populate, type Swarm, type SwarmContext } from './swarm.ts'

/** Creates and starts all peers, with their learners paused. */
export async function lockstepSwarm(context: SwarmContext): Promise<Swarm> {
  const { clock, settings, seed } = context
  const hub = new LockstepHub({
    loss: settings.loss,
    random: seededRandom(seed, 'loss'),
    delaySteps: settings.delayRounds === null ? null : { range: settings.delayRounds, random: seededRandom(seed, 'delay') },
    carries: (topic) => /\/(params|changes|gradients)$/.test(topic),
  })
  let view: readonly PeerId[] = []
  const nodes = await populate(context, {
    network: ({ id }) => hub.join(id),
    peerOptions: { pace: 'lockStep', view: () => view },
    known: () => [],
    addresses: () => [],
  })
  view = nodes.map(({ id }) => id).sort()
  const byId = new Map(nodes.map((node) => [node.id, node]))
  for (const node of nodes) {
    await node.peer!.start()
    await node.learner!.hold()
  }
  const { averaging } = nodes[0]!.run!.manifest
  const random = seededRandom(seed, 'ticks')
  return {
    nodes,
    averaging,
    faults: null,
    isStuck: false,
    async round(number) {
      const passMs = averaging.period * settings.updateMs
      if (settings.learning) await learn(context, hub, nodes, (number - 1) * averaging.period, number * averaging.period)
      else await clock.run(passMs)
      for (const { failure } of nodes) if (failure !== undefined) throw failure
      hub.step()
      if (averaging.strategy !== 'pairwise' || averaging.rule === 'changes') await simultaneousRound(clock, hub, nodes)
      else if (averaging.partner === 'random') await randomExchanges(clock, hub, nodes, random)
      else await pairs(clock, byId, pairsOf(averaging.partner, view, nodes[0]!.run!.id, number, random))
      context.between?.look(nodes)
    },
  }
}

/** Trains all peers from update `from` to update `to`, pausing whenever experience is shared or the `between` hook is due. */
async function learn(
  { clock, between }: SwarmContext,
  hub: LockstepHub,
  nodes: readonly SimulatedNode[],
  from: number,
  to: number,
): Promise<void> {
  const period = nodes[0]!.peer!.way(SampledSharing)?.period ?? Number.POSITIVE_INFINITY
  for (let at = from; at < to;) {
    const look = between === null ? to : at + Math.max(1, between.updates())
    const share = (Math.floor(at / period) + 1) * period
    const next = Math.min(to, look, share)
    await learnInGroups(clock, hub, nodes, next)
    await clock.during(Promise.all(nodes.map((node) => update(node, next))), Number.MAX_VALUE)
    if (next === share) await experience(clock, hub, nodes)
    if (next < to) between?.look(nodes)
    at = next
  }
}

/** Every peer offers its experience, and then every peer fetches the experience of some other peers. */
async function experience(clock: VirtualClock, hub: LockstepHub, nodes: readonly SimulatedNode[]): Promise<void> {
  hub.step()
  for (const { peer } of nodes) await clock.during(peer!.way(SampledSharing)!.offer(), STEP_LIMIT_MS)
  for (const { peer } of nodes) await clock.during(peer!.way(SampledSharing)!.pull(), STEP_LIMIT_MS)
}

/** Averages gradients until each member has made as many environment steps as a peer alone makes in `number` updates. */
async function learnInGroups(clock: VirtualClock, hub: LockstepHub, nodes: readonly SimulatedNode[], number: number): Promise<void> {
  const round = async ({ learner, peer }: SimulatedNode) => {
    await learner!.run()
    const made = await peer!.way(GradientAveraging)!.once()
    await learner!.hold()
    return made
  }
  for (let taking = nodes.filter(({ peer }) => peer!.way(GradientAveraging)); taking.some(({ pacedUpdates }) => pacedUpdates < number);) {
    hub.step()
    const made = await clock.during(Promise.all(taking.map(round)), Number.MAX_VALUE)
    taking = taking.filter((_, i) => made[i])
  }
}

/** Trains one peer until it has made `number` updates. */
async function update({ learner }: SimulatedNode, number: number): Promise<void> {
  await learner!.run()
  await learner!.reach(number)
  await learner!.hold()
}

/** Runs n/2 exchanges one after the other for n peers, each between a uniformly random pair. */
async function randomExchanges(
  clock: VirtualClock,
  hub: LockstepHub,
  nodes: readonly SimulatedNode[],
  random: SeededRandom,
): Promise<void> {
  for (let tick = 0; tick < Math.floor(nodes.length / 2); tick++) {
    hub.step()
    const one = random.below(nodes.length)
    const other = (one + 1 + random.below(nodes.length - 1)) % nodes.length
    await clock.during(nodes[one]!.peer!.round({ partner: nodes[other]!.id }), STEP_LIMIT_MS)
  }
}

/** Runs one exchange for each pair, all at once. Unlike free-running peers, a pair whose exchange fails does not try other partners. */
async function pairs(
  clock: VirtualClock,
  byId: ReadonlyMap<PeerId, SimulatedNode>,
  chosen: readonly (readonly [PeerId, PeerId])[],
): Promise<void> {
  await clock.during(Promise.all(chosen.map(([one, other]) => byId.get(one)!.peer!.round({ partner: other }))), STEP_LIMIT_MS)
}

/** The pairs that the rule brings together in this round, each peer at most once. */
function pairsOf(
  rule: string,
  view: readonly PeerId[],
  run: string,
  epoch: number,
  random: SeededRandom,
): readonly (readonly [PeerId, PeerId])[] {
  if (rule === 'matching') return matching(view, run, epoch)
  const named = pairRuleNamed(rule)
  const taken = new Set<PeerId>()
  const chosen: (readonly [PeerId, PeerId])[] = []
  for (const self of view) {
    if (taken.has(self)) continue
    const partner = partnerBy(named, { self, view, run, epoch, random })
    if (partner === null || taken.has(partner)) continue
    taken.add(self).add(partner)
    chosen.push([self, partner])
  }
  return chosen
}

/** Every peer makes a round. All peers publish before any message arrives, and all messages arrive before any peer averages. */
async function simultaneousRound(clock: VirtualClock, hub: LockstepHub, nodes: readonly SimulatedNode[]): Promise<void> {
  const published = Promise.withResolvers<void>()
  const all = Promise.all(nodes.map(({ peer }) => peer!.round({ delivered: () => published.promise })))
  all.catch(() => undefined)
  // Publishing takes no virtual time, so everything has been sent once all pending promise callbacks have run.
  await hub.atOnce(() => clock.run(0))
  await clock.run(0)
  published.resolve()
  await clock.during(all, STEP_LIMIT_MS)
}

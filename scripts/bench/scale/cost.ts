/**
 * Replicas of 1,000 parameters that do not learn make a round a second. After WARM_UP seconds the time between two heartbeats of a peer is measured, a
 * minute at least. Then one peer is killed, and the time counts until the others have noticed.
 */
import { CALM_HEARTBEAT_PERIOD_PER_PEER_MS } from '../../../src/peer/membership/limits.ts'
import type { MemoryPeer } from '../../../src/sim/network/memory-peer.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { resolveSimulation } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import { median } from '../runner/statistics.ts'

type Cost = {
  /** Others that a peer knew at the end: fewest of all peers. */
  readonly known: number
  /** Of one peer in a minute. */
  readonly kilobytes: number
  readonly messages: number
  readonly exchangesPerRound: number
  /** Of this process, over the peers. */
  readonly cpuSeconds: number
  /** Until half of the others, and all, had noticed that a peer was gone; infinite: not within NOTICE_SECONDS. */
  readonly noticedSeconds: number
  readonly allNoticedSeconds: number
}

/** Virtual seconds in which peers that begin together greet each other. */
const WARM_UP = 20
const MINUTE = 60
/** Virtual seconds that are measured: all peers have sent a heartbeat in them, and the same number of each. */
const windowOf = (peers: number) => Math.max(MINUTE, Math.ceil((peers * CALM_HEARTBEAT_PERIOD_PER_PEER_MS) / 1_000))
/** Three heartbeats of 1,000 peers: by then those are missed that nobody spoke of. */
const NOTICE_SECONDS = 300

export async function costOf(peers: number, seed: number): Promise<Cost> {
  const seconds = windowOf(peers)
  const killedAt = WARM_UP + seconds
  let swarm: readonly SimulatedNode[] = []
  const mean = (of: (node: SimulatedNode) => number) => swarm.reduce((sum, node) => sum + of(node), 0) / peers
  const look = () => {
    const { user, system } = process.cpuUsage()
    const count = (name: string) => mean(({ peer }) => peer!.counters()[name] ?? 0)
    return {
      bytes: mean(({ bytesOut }) => bytesOut),
      messages: mean(({ network }) => (network as MemoryPeer).messagesOut),
      rounds: count('rounds'),
      exchanges: count('exchanges') + count('exchangesAnswered'),
      cpuSeconds: (user + system) / 1e6 / peers,
    }
  }
  let [before, after] = [look(), look()]
  let known = 0
  let left = peers
  /** By peer, seconds after the crash. */
  const noticed = new Map<number, number>()
  const over = new AbortController()
  const killed = peers - 1
  const unaware = () => swarm.filter(({ peer }) => peer?.remotes.get(swarm[killed]!.id)?.state === 'alive').length
  const scenario = [{ at: `${killedAt}s`, do: 'crash', peers: killed, for: '1h' }]
  const flags = { nodes: peers, expect: peers, seed, learning: 'off', period: 1, 'update-time': '1s', latency: '20ms-60ms', scenario }
  await runSimulation(resolveSimulation({ ...flags, rounds: killedAt + NOTICE_SECONDS }), {
    signal: over.signal,
    onSwarm: (nodes) => {
      swarm = nodes
    },
    onRound: (round) => {
      if (round === WARM_UP) before = look()
      if (round === killedAt - 1) {
        after = look()
        known = Math.min(...swarm.map(({ peer }) => peer!.alive))
      }
      if (round <= killedAt) return
      left = unaware()
      if (left === 0) over.abort()
    },
    onEvent: (event) => {
      const isGone = event.event === 'peer' && event.id === swarm[killed]?.id && event.state === 'silent'
      if (isGone && event.seconds >= killedAt) noticed.set(event.node, event.seconds - killedAt)
    },
  })
  const share = MINUTE / (seconds - 1)
  return {
    known,
    kilobytes: Math.round((share * (after.bytes - before.bytes)) / 1_000),
    messages: Math.round(share * (after.messages - before.messages)),
    exchangesPerRound: Number(((after.exchanges - before.exchanges) / (after.rounds - before.rounds)).toFixed(3)),
    cpuSeconds: Number((share * (after.cpuSeconds - before.cpuSeconds)).toFixed(3)),
    noticedSeconds: left > noticed.size ? Infinity : Number(median([...noticed.values(), ...Array(left).fill(NOTICE_SECONDS)]).toFixed(1)),
    allNoticedSeconds: left > 0 ? Infinity : Number(Math.max(...noticed.values()).toFixed(1)),
  }
}

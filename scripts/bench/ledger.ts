/**
 * Measures what the ledger costs a peer, beside its heartbeats. Simulated peers that do not learn run at their own pace. After a warm-up,
 * the bytes that reach a peer are counted by topic and protocol, and a CPU profile is divided by the source files on each stack. Signatures
 * and encryption are not simulated; they cost the same for each message.
 *
 *   --peers A,B   default: 20,1000
 */
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector'
import { parseArgs } from 'node:util'
import { MemoryPeer } from '../../src/sim/network/memory-peer.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'

/** Virtual seconds in which peers that begin together greet each other, and those that are measured: two heartbeats of 1,000 peers. */
const WARM_UP = 40
const SECONDS = 200

const SOURCES = { ledger: /\/(peer|wire)\/ledger\//, heartbeats: /\/(wire\/heartbeat|peer\/membership\/(membership|heartbeats))\.ts$/ }

export async function main(args: string[]): Promise<void> {
  const { peers = '20,1000' } = parseArgs({ args, options: { peers: { type: 'string' } } }).values
  const heartbeats = countHeartbeats()
  for (const nodes of peers.split(',').map(Number)) console.log(await measure(nodes, heartbeats))
}

/** Counts the bytes of the heartbeats that all peers receive from now on. */
function countHeartbeats(): { bytes: number } {
  const [counted, { subscribe }] = [{ bytes: 0 }, MemoryPeer.prototype]
  MemoryPeer.prototype.subscribe = function (topic, maxBytes, validator) {
    const counting: typeof validator = (publisher, bytes, ...more) => {
      counted.bytes += bytes.length
      return validator(publisher, bytes, ...more)
    }
    subscribe.call(this, topic, maxBytes, topic.endsWith('/beacon') ? counting : validator)
  }
  return counted
}

async function measure(nodes: number, heartbeats: { readonly bytes: number }): Promise<string> {
  const [session, over] = [new Session(), new AbortController()]
  let swarm: readonly SimulatedNode[] = []
  const look = () => ({ ledger: swarm.reduce((sum, { peer }) => sum + peer!.ledger.bytesIn, 0), heartbeats: heartbeats.bytes })
  let [before, after, cpuMs] = [look(), look(), { ledger: 0, heartbeats: 0 }]
  session.connect()
  session.post('Profiler.enable')
  const flags = { nodes, expect: nodes, seed: 1, learning: 'off', period: 1, 'update-time': '1s', latency: '20ms-60ms', rounds: 100_000 }
  await runSimulation(resolveSimulation(flags), {
    signal: over.signal,
    onSwarm(all) {
      swarm = all
      const { clock } = all[0]!
      clock.after(1_000 * WARM_UP, () => {
        before = look()
        session.post('Profiler.start')
      })
      clock.after(1_000 * (WARM_UP + SECONDS), () => {
        after = look()
        session.post('Profiler.stop', (_, { profile }) => {
          cpuMs = divided(profile)
        })
        over.abort()
      })
    },
  })
  session.disconnect()
  const each = (total: number, digits: number) => (total / nodes / SECONDS).toFixed(digits)
  const of = (what: keyof typeof SOURCES) => `${what} ${each(after[what] - before[what], 0)} bytes and ${each(1_000 * cpuMs[what], 1)} µs`
  return `${nodes} peers, for each peer and second: ${of('ledger')}, ${of('heartbeats')}`
}

/** A sample belongs to the innermost of its frames that is in one of SOURCES. */
function divided({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): Record<keyof typeof SOURCES, number> {
  const owners = new Map<number, keyof typeof SOURCES | undefined>()
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const visit = ({ id, callFrame, children = [] }: Profiler.ProfileNode, outer?: keyof typeof SOURCES) => {
    const owner = (['ledger', 'heartbeats'] as const).find((name) => SOURCES[name].test(callFrame.url)) ?? outer
    owners.set(id, owner)
    for (const child of children) visit(byId.get(child)!, owner)
  }
  visit(nodes[0]!)
  const ms = { ledger: 0, heartbeats: 0 }
  for (const [i, id] of samples.entries()) {
    const owner = owners.get(id)
    if (owner !== undefined) ms[owner] += timeDeltas[i]! / 1_000
  }
  return ms
}

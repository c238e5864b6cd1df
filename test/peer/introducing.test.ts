/** A joiner is told of others as early as it can be, because the peer that it came to may end at any moment. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { downloadManifest } from '../../src/peer/joining/download.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

test('a joiner is introduced when it asks for the manifest, once more for the weights, and not again', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add({})
  const told: [peer: string, served: number][] = []
  founder.network.introduce = async (peer) => void told.push([peer, founder.of('served').length])
  const joiner = await swarm.add({ join: founder.network.addresses() })
  const ports = { network: joiner.network, clock: swarm.clock }
  await swarm.during(downloadManifest(ports, founder.network.id, new AbortController().signal))
  const beforeWeights = [joiner.network.id, 0]
  assert.deepEqual(told, [beforeWeights, beforeWeights])
  for (const peer of [joiner, founder]) await peer.leave()
})

/**
 * Preloaded into a peer that runs from the sources. That peer finds no secret of its own user, so it is a guest. All that other peers send
 * it is appended to the file that the variable RECEIVED names.
 */
import { appendFileSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
import type { Network } from '../../src/ports/network.ts'

if (isMainThread) {
  const { createNetwork } = await import('../../src/network/host.ts')
  const { SameUserFolder } = await import('../../src/platform/node/same-user.ts')
  const { systemClock: clock } = await import('../../src/util/system-clock.ts')
  const { systemRandom: random } = await import('../../src/platform/node/random.ts')
  SameUserFolder.prototype.secretOf = async () => null

  const log = { debug() {}, info() {}, warn() {}, error() {} }
  const unstarted = createNetwork({ identitySeed: new Uint8Array(32), listen: [], announce: [], mdns: false, clock, random, log })
  const network: Network = Object.getPrototypeOf(unstarted)
  const { request, subscribe, serve } = network
  const kept = (bytes: Uint8Array): Uint8Array => {
    appendFileSync(process.env.RECEIVED!, bytes)
    return bytes
  }
  network.request = async function (...call) {
    return kept(await request.apply(this, call))
  }
  network.subscribe = function (topic, maxBytes, validator) {
    subscribe.call(this, topic, maxBytes, (publisher, bytes, ...rest) => validator(publisher, kept(bytes), ...rest))
  }
  network.serve = function (protocol, maxBytes, handler, options) {
    serve.call(this, protocol, maxBytes, (peer, bytes, ...rest) => handler(peer, kept(bytes), ...rest), options)
  }
}

/** What src/network/libp2p-internals.ts relies on, looked at on plain nodes of the installed libp2p. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { Server, Socket } from 'node:net'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { gossipsub } from '@chainsafe/libp2p-gossipsub'
import { identify } from '@libp2p/identify'
import type { MessageStream, MultiaddrConnection, StreamMuxer } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { webSockets } from '@libp2p/websockets'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import * as internals from '../../src/network/libp2p-internals.ts'
import { forever, until } from './support.ts'

async function plainNode(listen: string) {
  const node = await createLibp2p({
    addresses: { listen: [listen] },
    transports: [tcp(), webSockets()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), gossip: gossipsub(), seen: (components) => ({ components }) },
  })
  after(() => node.stop())
  node.services.gossip.subscribe('topic')
  return node
}

const [one, other, web] = [
  await plainNode('/ip4/127.0.0.1/tcp/0'),
  await plainNode('/ip4/127.0.0.1/tcp/0'),
  await plainNode('/ip4/127.0.0.1/tcp/0/ws'),
]
const { components } = one.services.seen as never as { components: Record<'addressManager', unknown> & { transportManager: Manager } }
interface Manager {
  getListeners(): Parameters<typeof internals.serverOf>[0][]
  getTransports(): Parameters<typeof internals.connectingOf>[0][]
}
const connection = await internals.dialsOf(components).dial(other.getMultiaddrs()[0]!, { signal: forever })
const link = internals.linkOf(connection)

/** Each member is there, with its type. */
function assertHas(value: object, members: Record<string, string>): void {
  for (const [type, names] of Object.entries(members))
    for (const name of names.split(' ')) assert.equal(typeof Reflect.get(value, name), type, name)
}

test('TCP: the listener has its server with one handler, and a connection its socket', () => {
  const server = internals.serverOf(components.transportManager.getListeners()[0]!)
  assert.ok(server instanceof Server && server.listenerCount('connection') === 1)
  const raw = internals.socketConnectionOf(link.maConn as never)
  assert.ok(raw.socket instanceof Socket && raw.socket.bytesRead > 0)
  assertHas(raw, { function: 'sendData', string: 'direction' })
  assertHas(internals.leftoversOf(components).addressManager._updatePeerStoreAddresses, { function: 'stop' })
})

test('Noise and yamux have the members that are replaced, and call them', async () => {
  // A peer answers one identify at a time, and gossip begins when the first has ended.
  await until(() => internals.gossipingOf(one.services.gossip).streamsOutbound.has(other.peerId.toString()), 'the first identify')
  const muxer = internals.yamuxOf(link.muxer as unknown as StreamMuxer)
  const cipher = internals.cipherOf(Reflect.get(muxer, 'maConn') as MessageStream)
  const calls = [
    test.mock.method(cipher, 'encrypt'),
    test.mock.method(cipher, 'decrypt'),
    test.mock.method(cipher.decoder, 'lengthDecoder'),
    test.mock.method(cipher.handshake, 'decrypt'),
    test.mock.method(link.maConn, 'sendData'),
    test.mock.method(muxer, 'onData'),
    test.mock.method(muxer, '_newStream'),
  ]
  assert.ok((await link.muxer.ping()) >= 0)
  await one.services.identify.identify(connection)
  assert.deepEqual(
    calls.map(({ mock }) => mock.callCount() > 0),
    calls.map(() => true),
  )
  test.mock.restoreAll()
})

test("gossipsub shows how it sends, and its streams' windows", async () => {
  const gossip = internals.gossipingOf(one.services.gossip)
  const streamOf = () => gossip.streamsOutbound.get(other.peerId.toString())?.rawStream
  await until(() => streamOf() !== undefined && gossip.mesh.get('topic')?.has(other.peerId.toString()) === true, 'a mesh')
  assertHas(gossip, {
    function: 'sendRpc sendRpcInBatch selectPeersToForward forwardMessage doEmitGossip msgIdFn',
    number: 'heartbeatTicks',
  })
  assert.ok(gossip.topics.get('topic')!.has(other.peerId.toString()))
  assert.deepEqual(gossip.score.params.topics, {})
  assertHas(gossip.status, { object: 'heartbeatTimeout' })
  const stream = streamOf()!
  assertHas(stream, {
    function: 'getRTT handleWindowUpdate sendWindowUpdate abort',
    number: 'writeBufferLength sendWindowCapacity recvWindow recvWindowCapacity',
  })
  assert.equal(Reflect.get(stream, 'state'), internals.ESTABLISHED)
})

test('the WebSocket transport opens its socket by _connect, which gets the options of the dial, and keeps it', async (context) => {
  const transport = internals.connectingOf(components.transportManager.getTransports()[1]!)
  const { mock } = context.mock.method(transport, '_connect')
  const line = {}
  const dialled = await internals.dialsOf(components).dial(web.getMultiaddrs()[0]!, { signal: forever, line })
  assert.equal(mock.calls[0]!.arguments[1].line, line)
  assert.equal(internals.webSocketOf(internals.linkOf(dialled).maConn as unknown as MultiaddrConnection), await mock.calls[0]!.result)
})

test('no other file that imports libp2p casts its way past a type', () => {
  const root = join(import.meta.dirname, '../..')
  const users = globSync('src/**/*.ts', { cwd: root })
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))
    .filter(({ text }) => /from '(@?libp2p|@chainsafe)/.test(text))
  assert.deepEqual(
    users.filter(({ text }) => /as (unknown as|never)\b| as \w+ & /.test(text)).map(({ path }) => path),
    [join('src', 'network', 'libp2p-internals.ts')],
  )
})

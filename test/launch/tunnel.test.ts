/** How a host and its launcher find a way to each other. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { connectTo, firstReachable, outward } from '../../src/launch/reach.ts'
import { Tunnel } from '../../src/launch/tunnel.ts'

async function listening(context: TestContext, accept: (socket: Socket) => void) {
  const server = createServer(accept).listen(0, '127.0.0.1')
  context.after(() => void server.close())
  await once(server, 'listening')
  return { server, address: `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}` }
}

test('the first address that accepts a connection is taken; loopback only where there is no other', async (context) => {
  const [open, closed] = [await listening(context, (socket) => socket.destroy()), await listening(context, () => undefined)]
  await once(closed.server.close(), 'close')
  assert.equal(await firstReachable([closed.address, open.address]), open.address)
  assert.equal(await firstReachable([closed.address]), null)
  assert.deepEqual(outward([open.address, '/ip4/10.0.0.1/tcp/1']), ['/ip4/10.0.0.1/tcp/1'])
  assert.deepEqual(outward([open.address]), [open.address])
})

test('a tunnel keeps its connections apart, and passes their ends on', async (context) => {
  const launcher = await listening(context, (socket) => socket.once('data', (name) => socket.end(String(name).repeat(100_000))))
  const near: Tunnel = new Tunnel((...args) => far.take(...args))
  const far: Tunnel = new Tunnel((...args) => near.take(...args, () => connectTo(launcher.address)))
  const entrance = await listening(context, (socket) => far.add(socket))
  const ask = (name: string) => {
    const socket = connectTo(entrance.address)
    socket.write(name)
    return text(socket)
  }
  assert.deepEqual(await Promise.all([ask('a'), ask('b')]), ['a'.repeat(100_000), 'b'.repeat(100_000)])
})

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { sharePort } from '../../src/network/streams/shared-port.ts'

for (const [pieces, expected] of [
  [['GET /'], 'web'],
  [['G', 'E', 'T', ' /'], 'web'],
  [['G', 'x', 'yz'], 'libp2p'],
  [['\x13/multistream'], 'libp2p'],
] as const)
  test(`a connection that begins with ${JSON.stringify(pieces)} goes to ${expected} with all its bytes`, async (t) => {
    const routed: string[] = []
    const server = new EventEmitter().on('connection', () => routed.push('libp2p'))
    sharePort({ server } as never, () => routed.push('web'))
    const socket = new PassThrough()
    const read = socket.read.bind(socket)
    let reads = 0
    // Reading the same bytes again and again would block the event loop, and with it every time limit.
    t.mock.method(socket, 'read', (size?: number) => {
      assert.ok(++reads < 100, 'the socket is read in a loop')
      return read(size)
    })
    server.emit('connection', socket)
    for (const piece of pieces) {
      socket.write(piece)
      await turn()
    }
    assert.deepEqual([routed, await text(socket.end())], [[expected], pieces.join('')])
  })

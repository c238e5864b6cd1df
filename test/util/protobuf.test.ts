import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Message } from '../../src/util/protobuf.ts'

test('integers are written as int64, also between 2^31 and 2^32 and below 0', () => {
  const bytesOf = (value: number) => [...new Message().varint(1, value).encode()]
  assert.deepEqual(bytesOf(150), [8, 0x96, 1])
  assert.deepEqual(bytesOf(2 ** 31), [8, 128, 128, 128, 128, 8])
  assert.deepEqual(bytesOf(-1), [8, ...new Array(9).fill(255), 1])
})

test('a message can be nested twice', () => {
  const inner = new Message().text(1, 'a')
  assert.deepEqual([...new Message().message(2, inner).message(3, inner).encode()], [18, 3, 10, 1, 97, 26, 3, 10, 1, 97])
})

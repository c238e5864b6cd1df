/** The command under `ulimit -v`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestDaemon } from '../support/daemon.ts'

const skip = process.platform !== 'linux' && 'only Linux enforces the limit'

for (const [kib, flags, code, says] of [
  [16_000_000, '--algo impala --actors 2 --eval-every 200', 0, null],
  [3_000_000, '--algo ppo --set layers=4096,4096', 1, /limited by ulimit -v 3000000, which leaves no room for/],
  [2_000_000, '--algo ppo', 2, /limited by ulimit -v 2000000: raise that to 3000000/],
] as const) {
  test(`ulimit -v ${kib} with ${flags}: ${says === null ? 'a peer trains' : 'a sentence names the limit'}`, { skip }, async (context) => {
    const before = ['sh', '-c', `ulimit -v ${kib} && exec "$@"`, 'sh']
    const daemon = TestDaemon.spawn(context, `start --no-http --until steps=400 ${flags}`.split(' '), { before })
    const ended = await daemon.ended
    const said = [...daemon.log, ...daemon.all('error').map(({ message }) => message)].join('\n')
    assert.equal(ended.code, code, said)
    assert.doesNotMatch(said, /RangeError|a bug|Warning/)
    if (code === 1) assert.equal(daemon.all('error')[0]!.code, 'address_space')
    if (says === null) assert.ok(daemon.all('stopped')[0]!.steps >= 400)
    else assert.match(said, says)
  })
}

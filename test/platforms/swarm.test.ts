/** Peers on Linux x86-64, on Windows and on Arm are one swarm. */
import assert from 'node:assert/strict'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { TestDaemon } from '../support/daemon.ts'
import { ARM, without } from '../support/platforms.ts'
import { LAUNCHER, onWindows } from './wine.ts'

const CORRIDOR = join(import.meta.dirname, 'corridor')
/** The emulated processor is 20 times slower. Its peer needs a minute of CPU time to start, and shares the cores with another test file. */
const WAIT_MS = 400_000
/** Leaves the processor to the emulator. */
const stepsPerSecond = 300

test('Linux, Windows and Arm train one module, with CRLF on Windows, and each mixes with both others', {
  skip: without('wine') || without('arm'),
}, async (context) => {
  const windows = onWindows()
  cpSync(CORRIDOR, windows.cwd, { recursive: true })
  for (const path of ['corridor.ts', 'lib/cells.ts'].map((name) => join(windows.cwd, name))) {
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll('\n', '\r\n'))
  }

  const onLinux = { launcher: LAUNCHER, cwd: CORRIDOR, stepsPerSecond }
  const creator = TestDaemon.spawn(context, ['start', '--env', './corridor.ts', '--set', 'rolloutLength=16'], onLinux)
  const { addresses } = await creator.event('listening', WAIT_MS)
  const peers = [
    creator,
    TestDaemon.spawn(context, ['join', addresses[0]!, '--env', '.\\corridor.ts'], { ...windows, stepsPerSecond }),
    TestDaemon.spawn(context, ['join', addresses[0]!, '--env', './corridor.ts'], { ...onLinux, ...ARM }),
  ]
  const ids = await Promise.all(peers.map(async (peer) => (await peer.event('listening', WAIT_MS)).peer))
  for (const [index, peer] of peers.entries()) {
    for (const other of ids.toSpliced(index, 1)) await peer.event('mix', WAIT_MS, (mix) => mix.with === other)
    await peer.event('stats', WAIT_MS, ({ returnMean }) => (returnMean ?? 0) > 0.95)
    assert.deepEqual(peer.all('refused'), [])
  }
})

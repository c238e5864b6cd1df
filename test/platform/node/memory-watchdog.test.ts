import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { totalmem } from 'node:os'
import { test } from 'node:test'
import { memoryQuota } from '../../../src/platform/node/cgroups.ts'
import { MEMORY_CHECK_MS } from '../../../src/platform/node/limits.ts'
import { defaultMemoryLimit, watchMemory } from '../../../src/platform/node/memory-watchdog.ts'
import { workersMemory } from '../../../src/platform/node/worker-memory.ts'

test('two looks in a row over the limit call once; a peak or the limit itself does not', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] })
  const seen: number[] = []
  let used = 100
  const stop = watchMemory(
    100,
    (bytes) => seen.push(bytes),
    async () => used,
  )
  const look = async (bytes: number) => {
    used = bytes
    context.mock.timers.tick(MEMORY_CHECK_MS)
    await new Promise(setImmediate)
  }
  for (const bytes of [100, 100, 101, 100, 101]) await look(bytes)
  assert.deepEqual(seen, [])
  await look(102)
  assert.deepEqual(seen, [102])
  await look(103)
  await look(104)
  assert.deepEqual(seen, [102])
  stop()
})

test('without being told a process may have most of the machine, not all', () => {
  const share = defaultMemoryLimit() / Math.min(totalmem(), process.constrainedMemory() || Infinity, memoryQuota())
  assert.ok(share > 0.5 && share < 0.95, `${share}`)
})

test("the lowest memory limit of the cgroups above counts, as SLURM's on the job does", () => {
  const within = (cgroup: string, files: Readonly<Record<string, string>>) =>
    memoryQuota((path) => (path === '/proc/self/cgroup' ? cgroup : (files[path.replace('/sys/fs/cgroup/', '')] ?? null)))
  assert.equal(
    within('0::/job/step/task\n', { 'job/step/task/memory.max': 'max\n', 'job/step/memory.max': '900\n', 'job/memory.max': '700\n' }),
    700,
  )
  assert.equal(within('0::/job\n', { 'job/memory.max': '700\n', 'memory.high': '500\n' }), 500)
  assert.equal(within('4:memory:/job/task\n0::/\n', { 'memory/job/memory.limit_in_bytes': '300\n' }), 300)
  assert.equal(within('0::/job\n', { 'job/memory.max': 'max\n' }), Infinity)
})

test('what a worker started counts, and other children do not', { skip: process.platform !== 'linux' }, async (context) => {
  const heldBytes = 2 ** 26
  const holding = `globalThis.held = Buffer.alloc(${heldBytes}, 1); console.log(); process.stdin.resume()`
  for (const name of ['/x/bridge.py', '/x/peer']) {
    const child = spawn('/bin/sh', ['-c', '"$1" -e "$2"; exit', name, process.execPath, holding])
    context.after(() => void child.stdin.end())
    await once(child.stdout, 'data')
  }
  for (const roomBytes of [0, Infinity]) assert.equal(Math.floor((await workersMemory(roomBytes)) / heldBytes), 1)
})

/** `node busy-device.ts terminate|exit` ends a thread in that way while it keeps a GPU device busy. */
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { isMainThread, parentPort } from 'node:worker_threads'
import { openDevice } from '../../src/engines/webgpu/device.ts'
import { newWorker } from '../../src/util/threads/new-worker.ts'
import { shared } from '../../src/util/threads/shared.ts'

if (isMainThread) {
  const thread = newWorker(new URL(import.meta.url), {})
  await once(thread, 'message')
  await setTimeout(20)
  if (process.argv[2] === 'exit') process.exit()
  await thread.terminate()
} else {
  const device = await openDevice(0)
  const [id, from] = [device.buffer(2 ** 25, 'a copy'), device.buffer(2 ** 25, 'its source')]
  for (let round = 0; device.wait(); round++) {
    for (let i = 0; i < 20; i++) device.queue({ kind: 'copy', id, from })
    device.read(id, 0, shared(new Float32Array(1)))
    if (round === 1) parentPort!.postMessage(null)
  }
}

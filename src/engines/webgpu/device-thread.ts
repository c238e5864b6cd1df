/**
 * The entry point of the thread that owns a GPU device. It carries out the commands of one other thread, in order. Between messages it
 * blocks, which also stops Dawn's polling, so an idle device takes no CPU time. The first error of any kind ends it.
 *
 * Dawn aborts the process if this thread is terminated while it has work. So the thread holds that off, and destroys the device first.
 */
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { messageOf } from '../../util/errors.ts'
import { hold, isEnding } from '../../util/threads/holds.ts'
import { awaitWord } from '../../util/threads/shared.ts'
import { openAdapter } from './adapter.ts'
import { ANSWERED, type DeviceData, FAILED, type Message, SENT } from './commands.ts'
import { Executor } from './executor.ts'

/** How often an idle thread looks whether it should end. */
const ENDING_POLL_MS = 50

const { port, words, index } = workerData as DeviceData

function requireWanted(): void {
  if (isEnding()) throw new Error('its thread was ended')
}

async function serve(executor: Executor): Promise<never> {
  for (let handled = 0; ; handled++) {
    while (!awaitWord(words, SENT, (sent) => sent !== (handled | 0), ENDING_POLL_MS)) requireWanted()
    const { commands, reads } = receiveMessageOnPort(port)!.message as Message
    for (const command of commands) {
      requireWanted()
      await executor.execute(command)
    }
    if (reads === null) executor.submit()
    else {
      await executor.read(reads, requireWanted)
      Atomics.store(words, ANSWERED, 1 - Atomics.load(words, ANSWERED))
      Atomics.notify(words, ANSWERED)
    }
  }
}

// The thread exits by itself once Dawn has nothing left to call back.
process.once('exit', hold())
requireWanted()
const { device, adapter } = await openAdapter(index)
const executor = new Executor(device)
parentPort!.postMessage(adapter)
port.postMessage(await serve(executor).catch((error: unknown) => messageOf(error).split('\n')[0]))
Atomics.store(words, ANSWERED, FAILED)
Atomics.notify(words, ANSWERED)
device.destroy()
port.close()

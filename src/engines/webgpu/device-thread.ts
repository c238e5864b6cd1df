/**
 * The entry point of the thread that owns a GPU device. It carries out the commands of one other thread, in order. Between messages it
 * blocks, which also stops Dawn's polling, so an idle device takes no CPU time. The first error of any kind ends it.
 */
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { messageOf } from '../../util/errors.ts'
import { awaitWord } from '../../util/threads/shared.ts'
import { openAdapter } from './adapter.ts'
import { ANSWERED, type DeviceData, FAILED, type Message, SENT } from './commands.ts'
import { Executor } from './executor.ts'

const { port, words, index } = workerData as DeviceData

const { device, adapter } = await openAdapter(index)
const executor = new Executor(device)
parentPort!.postMessage(adapter)
try {
  for (let handled = 0; ; handled++) {
    awaitWord(words, SENT, (sent) => sent !== (handled | 0))
    const { commands, reads } = receiveMessageOnPort(port)!.message as Message
    for (const command of commands) await executor.execute(command)
    if (reads === null) executor.submit()
    else {
      await executor.read(reads)
      Atomics.store(words, ANSWERED, 1 - Atomics.load(words, ANSWERED))
      Atomics.notify(words, ANSWERED)
    }
  }
} catch (error) {
  port.postMessage(messageOf(error).split('\n')[0])
  Atomics.store(words, ANSWERED, FAILED)
  Atomics.notify(words, ANSWERED)
  device.destroy()
  port.close()
}

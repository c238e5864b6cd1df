/** The clock of a tab. Browsers hold nested timers back for 4 ms and more, and a learner waits for nothing thousands of times: such waits go round as messages. */

import type { Clock } from '../../ports/clock.ts'
import { sleepOn } from '../../util/abort.ts'
import { systemClock } from '../node/clock.ts'

const { port1, port2 } = new MessageChannel()
const due = new Map<number, () => void>()
let last = 0

port1.onmessage = ({ data }: MessageEvent<number>) => {
  const run = due.get(data)
  due.delete(data)
  run?.()
}

function after(ms: number, run: () => void): () => void {
  if (ms > 0) return systemClock.after(ms, run)
  const number = ++last
  due.set(number, run)
  port2.postMessage(number)
  return () => due.delete(number)
}

export const tabClock: Clock = { ...systemClock, after, sleep: sleepOn(after) }

/**
 * The Clock port in a browser tab. Browsers delay nested timers by 4 ms or more, and a learner yields with a 0 ms wait thousands of times,
 * so such waits use a MessageChannel instead of a timer.
 */

import type { Clock } from '../../ports/clock.ts'
import { sleepOn } from '../../util/abort.ts'
import { systemClock } from '../../util/system-clock.ts'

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

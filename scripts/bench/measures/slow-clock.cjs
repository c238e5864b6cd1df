/**
 * Loaded with `node --require`, this makes clocks and timers SLOW_CLOCK times slower in every thread. To the process, the machine then seems
 * that many times faster. The wall clock is left alone, since it only dates files and messages.
 */
const times = Number(process.env.SLOW_CLOCK)
const [now, wait, timeout] = [performance.now.bind(performance), Atomics.wait, AbortSignal.timeout]

performance.now = () => now() / times
Atomics.wait = (words, index, value, ms = Number.POSITIVE_INFINITY) => wait(words, index, value, times * ms)
AbortSignal.timeout = (ms) => timeout(Math.ceil(times * ms))
for (const name of ['setTimeout', 'setInterval']) {
  const usual = globalThis[name]
  globalThis[name] = (run, ms = 0, ...more) => usual(run, Math.min(2 ** 31 - 1, times * ms), ...more)
}

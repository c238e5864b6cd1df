/**
 * Preloaded into test programs by queue.ts. It lets the event loop turn before each test, so that the runner has heard the test's name even
 * if the test never returns. Threads and forks inherit the preload, and are left alone.
 */
if (require('node:worker_threads').isMainThread && process.env.GRAPEVINE_TEST_RUNNER === String(process.ppid)) {
  const { setImmediate } = require('node:timers/promises')
  require('node:test').beforeEach(() => setImmediate())
}

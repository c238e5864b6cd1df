/** Browser substitute for `node:perf_hooks`. Browsers do not report event loop delay, so it is always 0. */
export function monitorEventLoopDelay() {
  return { enable: () => true, disable: () => true, percentile: () => 0 }
}

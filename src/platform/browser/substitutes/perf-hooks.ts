/** Browsers do not tell how late their event loops are. */
export function monitorEventLoopDelay() {
  return { enable: () => true, disable: () => true, percentile: () => 0 }
}

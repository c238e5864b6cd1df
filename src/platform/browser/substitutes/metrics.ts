/** Browser substitute that does nothing, because a tab serves no Prometheus metrics. */
import type { Metrics } from '../../../observe/metrics/metrics.ts'

export function createMetrics(): Metrics {
  return { contentType: 'text/plain', text: async () => '', count: () => undefined, close: () => undefined }
}

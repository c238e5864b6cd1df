/** Nobody scrapes the metrics of a tab. */
import type { Metrics } from '../../../observe/metrics/metrics.ts'

export function createMetrics(): Metrics {
  return { contentType: 'text/plain', text: async () => '', count: () => undefined, close: () => undefined }
}

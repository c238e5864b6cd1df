/** Metrics from `info` as events and statistics carry them. */
import type { InfoMetrics } from '../../ports/info.ts'

/** Those fields alone, to be spread into an event or a result. */
export function infoMetrics({ successRate, info }: InfoMetrics): InfoMetrics {
  return { ...(successRate === undefined ? {} : { successRate }), ...(info && { info }) }
}

/** Under their names among the training statistics. */
export function infoStatistics({ successRate, info = {} }: InfoMetrics): Record<string, number> {
  const statistics = Object.fromEntries(Object.entries(info).map(([name, value]) => [`info/${name}`, value]))
  return successRate === undefined ? statistics : { 'rollout/success_rate': successRate, ...statistics }
}

/** Converts the metrics taken from episodes' `info` to the forms that events and statistics use. */
import type { InfoMetrics } from '../../ports/info.ts'

/** Picks the metric fields that are set, for spreading into an event or a result. */
export function infoMetrics({ successRate, info }: InfoMetrics): InfoMetrics {
  return { ...(successRate === undefined ? {} : { successRate }), ...(info && { info }) }
}

/** The metrics under their names in the training statistics: `rollout/success_rate` and `info/NAME`. */
export function infoStatistics({ successRate, info = {} }: InfoMetrics): Record<string, number> {
  const statistics = Object.fromEntries(Object.entries(info).map(([name, value]) => [`info/${name}`, value]))
  return successRate === undefined ? statistics : { 'rollout/success_rate': successRate, ...statistics }
}

/** Converts the metrics taken from episodes' `info` to the forms that events and statistics use. */
import type { InfoMetrics } from '../../../ports/info.ts'

/** Picks the metric fields that are set, for spreading into an event or a result. */
export function infoMetrics({ successRate, info, infoSums }: InfoMetrics): InfoMetrics {
  return { ...(successRate === undefined ? {} : { successRate }), ...(info && { info }), ...(infoSums && { infoSums }) }
}

/** The metrics under their names in the training statistics: `rollout/success_rate`, `info/NAME` and `info_sum/NAME`. */
export function infoStatistics({ successRate, info = {}, infoSums = {} }: InfoMetrics): Record<string, number> {
  const under = (group: string, means: typeof info) => Object.entries(means).map(([name, value]) => [`${group}/${name}`, value] as const)
  const statistics = Object.fromEntries([...under('info', info), ...under('info_sum', infoSums)])
  return successRate === undefined ? statistics : { 'rollout/success_rate': successRate, ...statistics }
}

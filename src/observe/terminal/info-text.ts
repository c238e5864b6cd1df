/** Metrics from `info` as a person reads them. */
import type { InfoMetrics } from '../../ports/info.ts'
import { mean, percent, terminalSafe } from '../format.ts'

/** A list with a text such as "success rate 87%", or an empty list if there is no success rate. */
export function successText({ successRate }: InfoMetrics): string[] {
  return successRate === undefined ? [] : [`success rate ${percent(successRate)}`]
}

/** A text such as "profit 22.5" for each `info` metric other than the success rate, or for the first `most`. */
export function infoTexts({ info = {} }: InfoMetrics, most?: number): string[] {
  return Object.entries(info)
    .slice(0, most)
    .map(([name, value]) => `${terminalSafe(name)} ${mean(value)}`)
}

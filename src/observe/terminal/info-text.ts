/** Metrics from `info` as a person reads them. */
import type { InfoMetrics } from '../../ports/info.ts'
import { mean, percent, terminalSafe } from '../format.ts'

/** A list with a text such as "success rate 87%", or an empty list if there is no success rate. */
export function successText({ successRate }: InfoMetrics): string[] {
  return successRate === undefined ? [] : [`success rate ${percent(successRate)}`]
}

/** A text such as "profit 22.5" or "cost 0 (sum 3.58)" for each `info` metric other than the success rate, or for the first `most`. */
export function infoTexts({ info = {}, infoSums = {} }: InfoMetrics, most?: number): string[] {
  return Object.entries(info)
    .slice(0, most)
    .map(([name, value]) => `${terminalSafe(name)} ${mean(value)}${Object.hasOwn(infoSums, name) ? ` (sum ${mean(infoSums[name]!)})` : ''}`)
}

/** A line for each `info` metric, which says what its figures are. */
export function infoLines({ info = {}, infoSums = {} }: InfoMetrics): string[] {
  return Object.entries(info).map(([name, value]) => {
    const sum = Object.hasOwn(infoSums, name) ? `, ${mean(infoSums[name]!)} (summed over the episode)` : ''
    return `  info/${terminalSafe(name)} ${mean(value)} (in the last step)${sum}`
  })
}

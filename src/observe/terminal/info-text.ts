/** Metrics from `info` as a person reads them. */
import type { InfoMetrics } from '../../ports/info.ts'
import { harmless, mean, percent } from '../format.ts'

/** "success rate 87%"; nothing where there is none. */
export function successText({ successRate }: InfoMetrics): string[] {
  return successRate === undefined ? [] : [`success rate ${percent(successRate)}`]
}

/** "profit 22.5" for each of the others, or for the first `most`. */
export function infoTexts({ info = {} }: InfoMetrics, most?: number): string[] {
  return Object.entries(info)
    .slice(0, most)
    .map(([name, value]) => `${harmless(name)} ${mean(value)}`)
}

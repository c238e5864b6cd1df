/** A subscription business over one year. Advertising costs at once, and its leads become customers who have paid it back about 90 days later. */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

const DAYS = 365
/** Daily shares of the leads that subscribe and of the customers who leave. */
const CONVERSION = 0.05
const CHURN = 0.004
const MARKET = 2_000
/** Daily, in the unit of the fee that a customer pays each day. */
const MOST_SPENDING = 400
const LEAD_PRICE = 40

export const idle = -1

/** Advertises until new customers can no longer pay back their cost. */
export function heuristic([, , day]: Float32Array): number {
  return day! < 230 ? 1 : -1
}

export function make(): Environment {
  let random = chance(0)
  let [leads, customers, day] = [0, 0, 0]
  const observe = (): Float32Array => Float32Array.of(leads, customers, day)
  return {
    observationSpace: { kind: 'box', shape: [3], low: new Float32Array(3), high: Float32Array.of(MARKET, MARKET, DAYS) },
    actionSpace: { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      ;[leads, customers, day] = [0, 100 + 100 * random(), 0]
      return { observation: observe(), info: {} }
    },
    step(action) {
      const spent = (MOST_SPENDING * (1 + Math.max(-1, Math.min(1, (action as Float32Array)[0]!)))) / 2
      const subscribed = CONVERSION * leads
      leads += ((2 * random() * spent) / LEAD_PRICE) * (1 - (leads + customers) / MARKET) - subscribed
      customers += subscribed - 2 * random() * CHURN * customers
      day++
      return { observation: observe(), reward: customers - spent, terminated: day === DAYS, truncated: false, info: {} }
    },
    close() {},
  }
}

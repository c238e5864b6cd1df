/**
 * Sums of PPO's loss terms over the updates of one iteration. The approximate KL covers only the last epoch, as Stable-Baselines3 reports
 * it.
 */
import type { PpoTerms } from './loss.ts'

export class Sums {
  epochs = 0
  updates = 0
  loss = 0
  policyLoss = 0
  valueLoss = 0
  entropy = 0
  clipFraction = 0
  gradientNorm = 0
  approximateKl = 0
  klSamples = 0
  /** The approximate KL before the first update. It is above 0 if other policies collected the samples. */
  firstKl: number | null = null

  beginEpoch(): void {
    this.epochs++
    this.approximateKl = 0
    this.klSamples = 0
  }

  addKl(approximateKl: number): void {
    this.firstKl ??= approximateKl
    this.approximateKl += approximateKl
    this.klSamples++
  }

  addUpdate({ loss, surrogate, valueLoss, entropy }: PpoTerms, gradientNorm: number): void {
    this.updates++
    this.loss += loss
    this.policyLoss += surrogate.loss
    this.valueLoss += valueLoss
    this.entropy += entropy
    this.clipFraction += surrogate.clipFraction
    this.gradientNorm += gradientNorm
  }
}

export function badTerms({ surrogate, valueLoss, entropy }: PpoTerms): string {
  const terms = { 'policy loss': surrogate.loss, 'value loss': valueLoss, entropy }
  const bad = Object.entries(terms).filter(([, value]) => !Number.isFinite(value))
  return bad.length === 0 ? 'loss' : bad.map(([name]) => name).join(' and ')
}

/** The loss terms times `samples`, for summing across the peers that average their gradients. Null `terms` give zeros. */
export function weighted(terms: PpoTerms | null, samples: number): Float64Array {
  if (terms === null) return new Float64Array(6)
  const { loss, surrogate, valueLoss, entropy } = terms
  return Float64Array.of(loss, valueLoss, entropy, surrogate.loss, surrogate.approximateKl, surrogate.clipFraction).map(
    (mean) => samples * mean,
  )
}

export function meansOf(sums: Float64Array, samples: number): PpoTerms {
  const [loss = 0, valueLoss = 0, entropy = 0, policyLoss = 0, approximateKl = 0, clipFraction = 0] = sums.map((sum) => sum / samples)
  return { loss, valueLoss, entropy, surrogate: { loss: policyLoss, approximateKl, clipFraction } }
}

/**
 * Hostile inputs for every decoder. Each must end in a value or a typed error. One in a hundred is also timed, and may allocate at most twice
 * its length plus the decoder's allowance. A failed check holds the input in hex.
 */
import { GrapevineError } from '../../src/util/errors.ts'
import { DECODERS, type Decoder, hostileInputs } from '../../test/support/decoders.ts'
import type { Case } from './case.ts'

/** For each decoder. */
const INPUTS = 1_000_000
const MEASURED_EVERY = 100

export const FUZZ: Case = {
  number: 36,
  title: 'hostile inputs for every decoder',
  run: async (lab) => {
    const inputs = lab.times ?? INPUTS
    for (const decoder of DECODERS) {
      const result = fuzz(decoder, inputs, lab.seed)
      lab.injected += inputs
      lab.check(`${decoder.name}: values or typed errors, in bounded memory`, result.broken === null, result)
    }
  },
}

function fuzz(decoder: Decoder, count: number, seed: number) {
  const inputs = hostileInputs(decoder, seed)
  const began = performance.now()
  let accepted = 0
  let mostBytesOver = Number.NEGATIVE_INFINITY
  let slowestUs = 0
  for (let i = 0; i < count; i++) {
    const input = inputs.next().value
    const measured = i >= 1_000 && i % MEASURED_EVERY === 0
    const before = measured ? process.memoryUsage() : null
    const startedAt = measured ? performance.now() : 0
    try {
      decoder.decode(input)
      accepted++
    } catch (error) {
      if (!(error instanceof GrapevineError)) return { broken: { why: String(error), input: Buffer.from(input).toString('hex') } }
    }
    if (before === null) continue
    slowestUs = Math.max(slowestUs, (performance.now() - startedAt) * 1_000)
    const after = process.memoryUsage()
    const over = after.heapUsed - before.heapUsed + after.arrayBuffers - before.arrayBuffers - 2 * input.length
    mostBytesOver = Math.max(mostBytesOver, over)
    if (over > decoder.allowanceBytes && costsAgain(decoder, input)) {
      return { broken: { why: `it took ${over} bytes over twice its length`, input: Buffer.from(input).toString('hex') } }
    }
  }
  const seconds = Math.round((performance.now() - began) / 100) / 10
  return { accepted, seconds, slowestUs: Math.round(slowestUs), mostBytesOver, broken: null }
}

/** The machine itself allocates now and then; an input that costs too much does so every time. */
function costsAgain(decoder: Decoder, input: Uint8Array): boolean {
  for (let attempt = 0; attempt < 5; attempt++) {
    const before = process.memoryUsage()
    try {
      decoder.decode(input)
    } catch {}
    const after = process.memoryUsage()
    const bytes = after.heapUsed - before.heapUsed + after.arrayBuffers - before.arrayBuffers
    if (bytes <= 2 * input.length + decoder.allowanceBytes) return false
  }
  return true
}

/**
 * Implements `grapevine compare`. If every run has one peer, the runs are ordinary ones (ordinary.ts). Otherwise they are simulated swarms
 * (simulated.ts), whose one-peer baseline is simulated too, so that both sides are measured alike. A signal ends the runs in progress, and
 * repeating the command starts them again.
 */
import type { Io } from '../../session/io.ts'
import { type Given, peersOf } from '../../sim/compare/grid.ts'
import { usageError } from '../../util/errors.ts'
import { type Form, Voice } from './voice.ts'

/** Runs the comparison and returns the exit code. */
export async function compare(given: Given, io: Io, form: Form = given.json === true ? 'json' : 'text'): Promise<number> {
  using voice = new Voice(io, form)
  if (peersOf(given).every((peers) => peers === 1)) return await (await import('./ordinary.ts')).compareOrdinary(given, voice)
  if (given.cores !== undefined) throw usageError('--cores is for ordinary runs, and these are simulated; leave it out, or give --peers 1.')
  return await (await import('./simulated.ts')).compareSimulated(given, voice)
}

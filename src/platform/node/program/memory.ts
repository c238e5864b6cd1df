/**
 * The file that a user's training loop (the program) and its daemon share: two float32 vectors as long as the program's parameters, one
 * written by each side.
 */
import { closeSync, fstatSync, openSync, readSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { programSlices } from '../../../engines/layout/slices.ts'
import type { ProgramOffer } from '../../../ports/program.ts'
import { GrapevineError } from '../../../util/errors.ts'
import type { Stretch } from './arrangement.ts'

export interface ProgramMemory {
  /** Reads the program's parameters. The next call overwrites the returned array. */
  read(): Float32Array
  /** Writes a parameter vector, or a difference to one, for the program to read. */
  hand(values: Float32Array): void
  /** Makes `read` and `hand` use the run's layout from now on. `stretches` maps that layout to the program's. */
  arrange(stretches: readonly Stretch[]): void
  close(): void
}

/** Opens the shared file. Throws `program` if the file's size does not match the spec. */
export function openMemory({ folder, memory, spec }: Pick<ProgramOffer, 'folder' | 'memory' | 'spec'>): ProgramMemory {
  const count = lengthOf(programSlices(spec))
  let values = new Float32Array(count)
  let stretches: readonly Stretch[] = [{ inProgram: 0, inRun: 0, length: count }]
  const file = openSync(memory ?? join(folder, 'memory'), 'r+')
  const { size } = fstatSync(file)
  if (size !== 2 * values.byteLength) {
    closeSync(file)
    const message = `The memory that the program shares has ${size} bytes, and its parameters need ${2 * values.byteLength}.`
    throw new GrapevineError('program', 'local', message)
  }
  return {
    read() {
      for (const { inProgram, inRun, length } of stretches) readSync(file, values, 4 * inRun, 4 * length, 4 * inProgram)
      return values
    },
    hand(given) {
      for (const { inProgram, inRun, length } of stretches) writeSync(file, given, 4 * inRun, 4 * length, 4 * (count + inProgram))
    },
    arrange(given) {
      stretches = given
      values = new Float32Array(values.buffer, 0, lengthOf(given))
    },
    close: () => closeSync(file),
  }
}

function lengthOf(parts: readonly { readonly length: number }[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}

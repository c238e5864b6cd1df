/** A program of a user's, as its daemon sees it: a folder, a socket, and parameters that the test changes. */
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { setImmediate as immediately } from 'node:timers/promises'
import { readLines } from '../../src/platform/node/control.ts'
import { ProgramLearner } from '../../src/platform/node/program/learner.ts'
import { ProgramLink } from '../../src/platform/node/program/link.ts'
import { readProgramOffer } from '../../src/platform/node/program/offer.ts'
import type { ProgramSpec } from '../../src/ports/program.ts'
import { scratchFolder } from './scratch.ts'

export const SPEC: ProgramSpec = {
  task: 'toy',
  essential: 'ab'.repeat(32),
  parameters: [
    { name: 'w', shape: [2, 1], type: 'float32' },
    { name: 'b', shape: [], type: 'float32' },
  ],
  normalisers: [1],
}

interface Said {
  readonly updates: number
  readonly steps: number
  readonly returns: readonly number[]
  readonly normalisers: readonly object[]
}

export interface TestProgram {
  readonly learner: ProgramLearner
  readonly link: ProgramLink
  /** What the daemon says next. */
  hears(): Promise<Record<string, unknown>>
  /** An update boundary with these parameters. */
  update(parameters: readonly number[], said?: Partial<Said>): void
  /** What the daemon handed over last. */
  handed(): readonly number[]
  /** As if it was killed. */
  die(): void
}

/** Writes what a program says of itself; returns its folder. */
export function offered(parameters: readonly number[], said: object = {}): string {
  const folder = scratchFolder()
  writeFileSync(join(folder, 'memory'), Float32Array.from([...parameters, ...parameters.map(() => 0)]))
  writeFileSync(join(folder, 'program.json'), JSON.stringify({ spec: SPEC, engine: 'Python 3.12', goesOn: false, ...said }))
  return folder
}

export async function startProgram(
  context: Pick<TestContext, 'after'>,
  parameters: readonly number[],
  said: object = {},
): Promise<TestProgram> {
  const folder = offered(parameters, said)
  const memory = join(folder, 'memory')
  const connected = Promise.withResolvers<Socket>()
  const server = createServer(connected.resolve).listen(join(folder, 'socket'))
  const offer = readProgramOffer(folder)
  const link = await ProgramLink.connect(offer)
  const socket = await connected.promise
  socket.on('error', () => undefined)
  const lines: string[] = []
  readLines(socket, 1_000_000, (line) => lines.push(line))
  const learner = new ProgramLearner(link, offer, null)
  context.after(() => {
    link.close(null)
    socket.destroy()
    server.close()
  })
  return {
    learner,
    link,
    async hears() {
      while (lines.length === 0) await immediately()
      return JSON.parse(lines.shift()!)
    },
    update(values, { updates = 1, steps = 10, returns = [], normalisers = [{ count: 0, mean: [0], m2: [0] }] } = {}) {
      const file = openSync(memory, 'r+')
      writeSync(file, new Uint8Array(Float32Array.from(values).buffer), 0, 4 * values.length, 0)
      closeSync(file)
      socket.write(`${JSON.stringify({ updates, steps, returns, normalisers })}\n`)
    },
    handed: () => [...new Float32Array(new Uint8Array(readFileSync(memory)).buffer)].slice(parameters.length),
    die: () => socket.destroy(),
  }
}

/**
 * Runs the simulations of a comparison in child processes, a limited number at a time. Each child is `grapevine compare --cell JSON`, which
 * prints one result.
 */

import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { plural } from '../../observe/format.ts'
import { type Cell, type CellResult, nameOf } from '../../sim/compare/cell.ts'
import { GrapevineError } from '../../util/errors.ts'
import { ownFile } from '../../util/own-files.ts'

/** The path of the `grapevine` command, in the source tree and in the built package. */
const LAUNCHER = fileURLToPath(ownFile('cli/grapevine.cjs'))

export interface Told {
  done(result: CellResult): void
  /** Called for a run that failed. The other runs continue. */
  failed(error: GrapevineError): void
}

/**
 * Runs the simulations `cells`, at most `jobs` at a time, and resolves when each has been reported to `told`. If `signal` aborts, the
 * running child processes are killed, and the promise resolves when they have exited.
 */
export async function runInProcesses(cells: readonly Cell[], jobs: number, told: Told, signal: AbortSignal): Promise<void> {
  const waiting = [...cells]
  const worker = async () => {
    while (!signal.aborted) {
      const cell = waiting.shift()
      if (cell === undefined) return
      const result = await inProcess(cell, signal)
      if (result instanceof GrapevineError) told.failed(result)
      else if (result !== null) told.done(result)
    }
  }
  await Promise.all(Array.from({ length: Math.min(jobs, cells.length) }, worker))
}

/** Runs one simulation in a child process. Resolves with null if `signal` aborted it. */
function inProcess(cell: Cell, signal: AbortSignal): Promise<CellResult | GrapevineError | null> {
  const child = spawn(process.execPath, [LAUNCHER, 'compare', '--cell', nameOf(cell)], { stdio: ['ignore', 'pipe', 'pipe'] })
  const end = () => child.kill()
  signal.addEventListener('abort', end, { once: true })
  let [out, err] = ['', '']
  child.stdout.on('data', (bytes: Buffer) => {
    out += bytes.toString()
  })
  child.stderr.on('data', (bytes: Buffer) => {
    err = (err + bytes.toString()).slice(-MAX_STDERR_CHARACTERS)
  })
  return new Promise((resolve) => {
    child.on('error', (error) => resolve(failure(cell, error.message)))
    child.on('close', (code, killed) => {
      signal.removeEventListener('abort', end)
      if (signal.aborted) resolve(null)
      else if (code === 0) resolve(JSON.parse(out.trimEnd().split('\n').at(-1)!) as CellResult)
      else resolve(failure(cell, err.trim() === '' ? `it ended with ${killed ?? code}` : err.trim()))
    })
  })
}

/** The number of characters kept from the end of a failed run's stderr. */
const MAX_STDERR_CHARACTERS = 4_000

function failure({ nodes, seed }: Cell, why: string): GrapevineError {
  const told = why.replace(/^grapevine: /, '').replace(/[^.]$/, '$&.')
  return new GrapevineError('comparison', 'local', `The run with ${plural(nodes, 'peer')} and seed ${seed} failed: ${told}`)
}

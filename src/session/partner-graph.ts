/**
 * Reads `--partner graph:FILE`. The graph's edges replace the file name, so that the settings and the run's manifest hold the graph itself.
 */

import { isGraph, nameOfGraph } from '../average/partners/graph.ts'
import { sizeOfGraph } from '../average/partners/graph-text.ts'
import { systemLog } from '../platform/node/log.ts'
import { readTextFile } from '../platform/node/text-file.ts'
import { flag } from '../util/advice.ts'
import { type GrapevineError, messageOf, usageError } from '../util/errors.ts'
import type { Io } from './io.ts'

/** Receives a message on how a graph file was read. `isWarning` is true if part of the file is ignored. */
export type GraphNote = (sentence: string, isWarning: boolean) => void

/** A GraphNote that writes to stderr: as text, or with --json as a log line. */
export function graphNote(io: Io, { json, quiet = false }: { readonly json: boolean; readonly quiet?: boolean }): GraphNote {
  return (sentence, isWarning) => {
    const log = systemLog({ level: quiet ? 'warn' : 'info', json, write: (line) => io.err.write(line) })
    log[isWarning ? 'warn' : 'info'](sentence)
  }
}

/**
 * Returns the partner rule with a graph file replaced by its edges. Throws `usage` if the file does not hold a graph along which peers can
 * average.
 */
export async function readPartnerGraph(partner: string, note: GraphNote): Promise<string> {
  // Edges that are written out need no file.
  if (!isGraph(partner) || /^graph:\d+-\d+( |$)/.test(partner)) return partner
  const file = partner.slice('graph:'.length)
  const text = await readTextFile(file).catch((error: unknown) => {
    throw refused(file, messageOf(error))
  })
  const { readGraphFile } = await import('../average/partners/graph-file.ts')
  const read = readGraphFile(text)
  if ('fault' in read) throw refused(file, read.fault)
  const weights = read.weighted ? '; one column is read as weights, which averaging does not use' : ''
  note(`The graph ${file} has ${sizeOfGraph(read.graph)}${weights}.`, read.weighted === true)
  return nameOfGraph(read.graph)
}

/** Applies `readPartnerGraph` to the settings' `partner`. Settings without a graph are returned unchanged. */
export async function withPartnerGraph<T>(settings: T, note: GraphNote): Promise<T> {
  const { partner } = Object(settings) as Readonly<Record<string, unknown>>
  return isGraph(partner) ? { ...settings, partner: await readPartnerGraph(partner, note) } : settings
}

function refused(file: string, why: string): GrapevineError {
  return usageError(`The graph ${file} (${flag('partner')}) cannot be used: ${why}.`)
}

/** `--partner graph:FILE`: the edges in the file take its place, so that settings and manifests hold the graph itself. */
import { isGraph, nameOfGraph, readGraph } from '../average/partners/graph.ts'
import { readTextFile } from '../node/text-file.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'

/** A partner rule as the settings take it. Throws `usage` where the file holds no graph that peers can average along. */
export async function readPartnerGraph(partner: string): Promise<string> {
  // Edges that are written out need no file.
  if (!isGraph(partner) || /^graph:\d+-\d+( |$)/.test(partner)) return partner
  const file = partner.slice('graph:'.length)
  const text = await readTextFile(file).catch((error: unknown) => {
    throw refused(file, messageOf(error))
  })
  const read = readGraph(text)
  if ('fault' in read) throw refused(file, read.fault)
  return nameOfGraph(read.graph)
}

/** The same settings, where they have no such partner. */
export async function withPartnerGraph<T>(settings: T): Promise<T> {
  const { partner } = Object(settings) as Readonly<Record<string, unknown>>
  return isGraph(partner) ? { ...settings, partner: await readPartnerGraph(partner) } : settings
}

function refused(file: string, why: string): GrapevineError {
  return new GrapevineError('usage', 'local', `The graph ${file} (--partner) cannot be used: ${why}.`)
}

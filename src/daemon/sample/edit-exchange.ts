/**
 * Tells the peers that join or resume how the run's environment was edited (wire/edit.ts), so that they compare their files with the edited
 * ones. A request is one byte, which is ignored. The answer is the edit, or empty if the run has none.
 */
import type { PeerId } from '../../ports/network.ts'
import { decodeEdit, type Edit, encodeEdit } from '../../wire/edit.ts'
import { MAX_EDIT_BYTES } from '../../wire/limits.ts'
import { editProtocol } from '../../wire/protocol.ts'
import type { Running } from '../running.ts'
import { DIAL_MS } from './limits.ts'
import type { Neighbours } from './neighbours.ts'

export function serveEdit({ peer: { run }, ports }: Pick<Running, 'peer' | 'ports'>): void {
  const answer = run.edit === undefined ? new Uint8Array() : encodeEdit(run.edit)
  ports.network.serve(editProtocol(run.id), 1, async () => answer.slice())
}

/**
 * The latest of this peer's `own` edit and those of its neighbours. An edit is believed from the same peers as a sample: from trusted ones,
 * and from those that the user chose to join through.
 */
export async function latestEdit(neighbours: Neighbours, own: Edit | undefined, signal: AbortSignal): Promise<Edit | undefined> {
  const { run, ports, chosen } = neighbours
  const options = { maxResponseBytes: MAX_EDIT_BYTES, timeoutMs: DIAL_MS, signal }
  const isLater = (edit: Edit | undefined): edit is Edit => (edit?.number ?? 0) > (own?.number ?? 0)
  const ask = async (peer: PeerId): Promise<Edit[]> => {
    const edit = await ports.network.request(peer, editProtocol(run), new Uint8Array(1), options).then(decodeEdit, () => undefined)
    return isLater(edit) && (chosen.has(peer) || (await neighbours.greet(peer, signal))) ? [edit] : []
  }
  await neighbours.reach(signal)
  const heard = (await Promise.all(neighbours.connected().map(ask))).flat()
  signal.throwIfAborted()
  return heard.sort((a, b) => b.number - a.number)[0] ?? own
}

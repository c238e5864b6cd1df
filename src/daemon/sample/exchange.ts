/**
 * Passes a run's sample between peers. A trusted peer gets it whole, and a guest gets its sums (envs/rehearsal/sample/sums.ts). A request is one
 * byte, which is ignored. The answer is the sample, one byte while the run's creator is still recording, or empty if the peer has none.
 */
import { decodeSample, encodeSample, type RunSample } from '../../envs/rehearsal/sample/format.ts'
import { SAMPLE_BYTES_MAX } from '../../envs/rehearsal/sample/limits.ts'
import { summed } from '../../envs/rehearsal/sample/sums.ts'
import type { PeerId } from '../../ports/network.ts'
import { within } from '../../util/deadline.ts'
import { sampleProtocol } from '../../wire/protocol.ts'
import type { Running } from '../running.ts'
import { HOLD_MS, RECORDING_MS, TRANSFER_MS } from './limits.ts'
import type { Neighbours } from './neighbours.ts'

const LATER = new Uint8Array(1)

/** `sample` is called for each request. It resolves with this peer's sample, or with null if the peer has none and is recording none. */
export function serveSample(
  { peer, ports: { network, clock } }: Pick<Running, 'peer' | 'ports'>,
  sample: () => Promise<RunSample | null>,
): void {
  network.serve(sampleProtocol(peer.run.id), 1, async (asker) => {
    let answer: Uint8Array = LATER
    const known = sample().then((own) => {
      const isWhole = own?.sums !== undefined || peer.trusted.may(asker, 'get', 'sample')
      answer = (own && encodeSample(isWhole ? own : { ...summed(own), listed: [] })) ?? new Uint8Array()
    })
    await within(clock, HOLD_MS, known)
    return answer
  })
}

/**
 * Asks the neighbours in turn, and resolves with the first well-formed sample, or with null if none has one. A sample is believed from
 * trusted peers, and from those that the user chose to join through. The peers in `refused` are not asked, and one whose answer is malformed
 * is added to them.
 */
export async function fetchSample(
  neighbours: Neighbours,
  refused: Set<PeerId>,
  signal: AbortSignal,
): Promise<{ readonly sample: RunSample; readonly from: PeerId } | null> {
  const { run, ports, chosen } = neighbours
  const options = { maxResponseBytes: SAMPLE_BYTES_MAX, timeoutMs: HOLD_MS + TRANSFER_MS, workMs: HOLD_MS, signal }
  const untilMs = ports.clock.now() + RECORDING_MS
  for (const from of neighbours.connected().filter((id) => !refused.has(id))) {
    if (ports.clock.now() >= untilMs) break
    if (!(await neighbours.greet(from, signal)) && !chosen.has(from)) continue
    let answer: Uint8Array
    // A neighbour that does not answer has no sample, as far as this peer can tell.
    do answer = await ports.network.request(from, sampleProtocol(run), LATER, options).catch(() => new Uint8Array())
    while (answer.length === LATER.length && ports.clock.now() < untilMs)
    if (answer.length <= LATER.length) continue
    const sample = decodeSample(answer)
    if (sample !== null) return { sample, from }
    refused.add(from)
  }
  return null
}

/** Models of many parameters or tensors: deadlines that grow, the memory that a peer needs, and the size of a manifest. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkCompatible } from '../../src/peer/joining/compatible.ts'
import { downloadBody, requestOffer } from '../../src/peer/joining/download.ts'
import { MOST_RANGES_AT_ONCE } from '../../src/peer/joining/limits.ts'
import { memoryWarning } from '../../src/peer/joining/memory-need.ts'
import { planProgramRun } from '../../src/peer/joining/program-run.ts'
import type { Network, RequestOptions } from '../../src/ports/network.ts'
import type { ProgramSpec } from '../../src/ports/program.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { freezeReplica } from '../../src/wire/frozen.ts'
import { decodeManifest, encodeManifest } from '../../src/wire/manifest.ts'
import { bodyDigest, decodeStateRequest, encodeStateResponse, type Offer } from '../../src/wire/state.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { SPEC } from '../support/program.ts'
import { refusal } from '../support/refusal.ts'

const forever = new AbortController().signal

function loop(parameters: ProgramSpec['parameters'], flags = {}) {
  const program = { spec: { ...SPEC, parameters }, engine: 'a test', goesOn: false, folder: '/' }
  const settings = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 3, program })
  assert.ok('program' in settings.run)
  return { settings, manifest: planProgramRun(settings.run.program, seededRandom(1), examplePeerId(1)) }
}

const sized = (count: number, flags = {}) => loop([{ name: 'w', shape: [count], type: 'float32' }], flags)

/** A peer with a snapshot of 10 MB, which answers for a range after `answerMs`, and resets the requests whose numbers are in `resets`. */
function source(answerMs: number, resets: readonly number[] = []) {
  const parameters = Float32Array.from({ length: 2_500_000 }, (_, i) => i)
  const { body, chunks, parameterDigest } = freezeReplica({ parameters, target: null, version: 1, steps: 1, normalisers: [] })
  const counters = { version: 1, steps: 1, learnedSteps: 1 }
  const offer: Offer = { body: bodyDigest(body.length, chunks), bodyBytes: body.length, chunks, parameterDigest, ...counters }
  const clock = new VirtualClock()
  const seen = { requests: 0, open: 0, mostOpen: 0, options: [] as RequestOptions[] }
  const request = async (_peer: string, _protocol: string, bytes: Uint8Array, options: RequestOptions) => {
    const asked = decodeStateRequest(bytes)
    seen.options.push(options)
    if (asked.kind !== 'range') return encodeStateResponse(asked.kind === 'snapshot' ? { kind: 'offer', offer } : { kind: 'done' })
    if (resets.includes(seen.requests++)) throw new GrapevineError('reset', 'network', 'The other side broke off.')
    seen.mostOpen = Math.max(seen.mostOpen, ++seen.open)
    await clock.sleep(answerMs, forever)
    seen.open--
    return encodeStateResponse({ kind: 'range', bytes: body.subarray(asked.offset, asked.offset + asked.length) })
  }
  const ports = { network: { request } as unknown as Network, clock }
  return { ports, seen, body, download: () => clock.during(downloadBody(ports, 'p', offer, forever), 600_000) }
}

test('the time for an offer grows with the model', async () => {
  const { ports, seen } = source(0)
  for (const mib of [17, 401]) await requestOffer(ports, 'p', mib * 1_048_576, forever)
  assert.deepEqual(
    seen.options.map(({ timeoutMs, workMs }) => [timeoutMs, workMs]),
    [
      [7_000, 2_000],
      [55_000, 50_000],
    ],
  )
})

test('a far peer is asked for several ranges at once: one after the other, they would take 62 s of the 40 s allowed', async () => {
  const { seen, body, download } = source(400)
  assert.equal(Buffer.compare(await download(), body), 0)
  assert.equal(seen.mostOpen, MOST_RANGES_AT_ONCE)
})

test('a range that was reset is asked for again, twice', async () => {
  const { body, download } = source(1, [3, 4])
  assert.equal(Buffer.compare(await download(), body), 0)
  await assert.rejects(source(1, [3, 4, 5]).download(), { code: 'reset' })
})

test('a loop that needs more memory than the default is told the value that lets it join, and its creator is warned', () => {
  const { manifest, settings } = sized(50_000_000)
  assert.equal(
    refusal(() => checkCompatible(manifest, settings)).message,
    'Cannot take part in this run: its 50000000 parameters need about 4.66 GiB, --max-memory allows 2.00 GiB; if this machine has the memory, give --max-memory 6GiB.',
  )
  assert.equal(checkCompatible(manifest, sized(50_000_000, { 'max-memory': '6GiB' }).settings), null)
  assert.match(memoryWarning(manifest, null)!, /^Peers with default settings cannot join this run: .* must join with --max-memory 6GiB\.$/)
  assert.match(memoryWarning(manifest, 2 ** 32)!, /exits above 4\.00 GiB\. Start it and every peer that joins with --max-memory 6GiB\.$/)
  assert.equal(memoryWarning(sized(21_000_000).manifest, null), null)
})

test('a stored run resumes whatever the default is, but not beyond a limit that was given', () => {
  const { manifest, settings } = sized(50_000_000)
  assert.equal(checkCompatible(manifest, settings, true), null)
  assert.equal(refusal(() => checkCompatible(manifest, sized(50_000_000, { 'max-memory': '3GiB' }).settings, true)).code, 'cannot_join')
})

test('the manifest of a loop holds 5,000 tensors, and says its limit beyond', () => {
  const named = (i: number) => `model.encoder.layers.${i}.self_attention.output.projection.weight`
  const of = (length: number) => loop(Array.from({ length }, (_, i) => ({ name: named(i), shape: [32, 32], type: 'float32' }))).manifest
  assert.deepEqual(decodeManifest(encodeManifest(of(5_000))), of(5_000))
  assert.match(refusal(() => encodeManifest(of(6_000))).message, /bytes long, over the limit of 524288/)
})

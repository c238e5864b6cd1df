/**
 * Adds up the numbers that come in the `info` of every step, such as a cost, over an episode. The bridge's infos.py does the same in
 * Python.
 */
import type { EpisodeInfo } from '../../../ports/info.ts'
import { joined } from '../../../util/bytes.ts'
import { INFO_NAMES_MAX } from '../limits.ts'
import { numberAt, OTHER_SUCCESS, readInfo, SUCCESS, SUM_PREFIX } from './read.ts'

type Info = Readonly<Record<string, unknown>>

/** Ends a saved state that has sums. Before it come the sums as JSON, and the length of that JSON as a uint32. */
const MARK = new TextEncoder().encode('info sums')
const LENGTH_BYTES = 4

export class InfoSums {
  /** The keys of the numbers in the episode's first info. Null before the first step. */
  #keys: string[] | null = null
  /** NaN for a key that some step lacked. */
  #sums: number[] = []

  add(info: Info): void {
    if (this.#keys === null) {
      const isSummed = (key: string) => key !== SUCCESS && key !== OTHER_SUCCESS && numberAt(info, key) !== null
      this.#keys = Object.keys(info).filter(isSummed).slice(0, INFO_NAMES_MAX)
      this.#sums = this.#keys.map(() => 0)
    }
    for (let i = 0; i < this.#keys.length; i++) this.#sums[i]! += numberAt(info, this.#keys[i]!) ?? Number.NaN
  }

  /** Ends the episode whose last step had the info `last`, and returns its metrics. */
  finish(last: Info | undefined): EpisodeInfo | undefined {
    const [keys, metrics] = [this.#keys, readInfo(last)]
    this.#keys = null
    if (metrics === undefined || keys === null || keys.length === 0) return metrics
    return readInfo({ ...metrics, ...Object.fromEntries(keys.map((key, i) => [SUM_PREFIX + key, this.#sums[i]])) })
  }

  /** An environment's saved `state`, followed by the sums of its running episode if there are any. */
  save(state: Uint8Array): Uint8Array {
    if (this.#keys?.length === 0) return state
    const json = new TextEncoder().encode(JSON.stringify([this.#keys, this.#sums]))
    return joined([state, json, new Uint8Array(Uint32Array.of(json.length).buffer), MARK])
  }

  /** Takes the sums from a result of `save`, and returns the environment's state. */
  restore(saved: Uint8Array): Uint8Array {
    const end = saved.length - MARK.length - LENGTH_BYTES
    this.#keys = []
    if (end < 0 || !MARK.every((byte, i) => saved[end + LENGTH_BYTES + i] === byte)) return saved
    const start = end - new DataView(saved.buffer, saved.byteOffset).getUint32(end, true)
    const [keys, sums] = JSON.parse(new TextDecoder().decode(saved.subarray(start, end))) as [string[] | null, (number | null)[]]
    this.#keys = keys
    this.#sums = sums.map((sum) => sum ?? Number.NaN)
    return saved.subarray(0, start)
  }
}

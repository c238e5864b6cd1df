/**
 * Which of this browser's peers a tab is. Each has a place with a data folder of its own; a tab takes the first that no other tab has, so that one that
 * is closed and opened again goes on as the peer that it was, and a second one beside it is a second peer. Who has a place marks it now and then, so a
 * tab that is too busy to answer keeps it; of several that want one at once, the first to replace its mark has it. The place of before is asked for as
 * well: its mark may be that of a page that crashed, or of the tab that this one is a copy of.
 */

/** How long others have to object. */
const WAIT_MS = 300
/** The same where the place of before is still marked: a page that is just being built on a busy machine takes seconds to answer. */
const PATIENCE_MS = 6_000
/** Between two marks, and from when on one counts no more: its tab ended without a word, or sleeps. Hidden pages run timers once a minute. */
export const MARK_MS = 20_000
const STALE_MS = 150_000

interface Claim {
  readonly place: number
  readonly has: boolean
}

/** What tabs hear each other through. */
export type Channel = Pick<BroadcastChannel, 'postMessage' | 'onmessage'>

/** Which tab has a place, and when it last said so. */
export interface Mark {
  readonly name: string
  readonly atMs: number
}

/** What all tabs read and write. */
export interface Marks {
  read(place: number): Promise<Mark | undefined>
  /** Atomic compare-and-set: false, and nothing is written, unless the place's mark is still that of the tab `expected`. */
  replace(place: number, expected: string | undefined, mark: Mark): Promise<boolean>
  /** Whether that tab has given the place up. This may become known late. */
  hasLeft(place: number, name: string): boolean
}

/** In milliseconds. */
export interface Time {
  now(): number
  wait(ms: number): Promise<void>
}

/**
 * From 1. `before`: the place that this tab had before it was loaded anew. `name`: no other tab has it. The place is kept as long as `channel` is open
 * and its mark is renewed every MARK_MS.
 */
export async function takePlace(channel: Channel, marks: Marks, name: string, before: number | null, time: Time): Promise<number> {
  const taken = new Set<number>()
  let place = 0
  let has = false
  const say = () => channel.postMessage({ place, has } satisfies Claim)
  channel.onmessage = ({ data }: { data: Claim }) => {
    if (data.place !== place) return
    if (data.has) taken.add(place)
    else if (has) say()
  }
  while (!has) {
    place = before !== null && !taken.has(before) ? before : firstFree(taken)
    const mark = await marks.read(place)
    const isMarked = mark !== undefined && time.now() - mark.atMs < STALE_MS && !marks.hasLeft(place, mark.name)
    if (!isMarked || place === before) {
      say()
      const patienceMs = isMarked ? PATIENCE_MS : WAIT_MS
      for (let waitedMs = 0; waitedMs < patienceMs && !taken.has(place); waitedMs += WAIT_MS) await time.wait(WAIT_MS)
      has = !taken.has(place) && (await marks.replace(place, mark?.name, { name, atMs: time.now() }))
    }
    taken.add(place)
  }
  return place
}

function firstFree(taken: ReadonlySet<number>): number {
  let place = 1
  while (taken.has(place)) place++
  return place
}

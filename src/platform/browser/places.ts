/**
 * Assigns each tab of a browser a slot ("place"), which has its own identity and stored data. A tab takes the first free slot, so a
 * reopened tab resumes as the same peer, and a second tab becomes a second peer.
 *
 * The holder renews a lease ("mark") on its slot periodically, so a tab that is too busy to answer messages still keeps the slot. If
 * several tabs want one slot, the first to replace the lease wins. A tab asks for its previous slot even if that is leased, because the
 * lease may come from a page that crashed. If the holder is still alive, as when the user has duplicated a tab, the holder objects.
 */

/** The time that other tabs have to object to a claim, in milliseconds. */
const WAIT_MS = 300
/**
 * The time to object if this tab's previous slot is still leased, in milliseconds. A page that is loading on a busy machine takes seconds
 * to answer.
 */
const PATIENCE_MS = 6_000
/**
 * A lease is renewed every MARK_MS. It expires after STALE_MS, when its tab must have crashed or gone to sleep. The margin is large because
 * hidden pages run timers only once a minute.
 */
export const MARK_MS = 20_000
const STALE_MS = 150_000

/** A broadcast between tabs. With `has` false, the sender asks for the slot `place`. With `has` true, the slot's holder objects. */
interface Claim {
  readonly place: number
  readonly has: boolean
}

/** The broadcast channel between the tabs of one browser. */
export type Channel = Pick<BroadcastChannel, 'postMessage' | 'onmessage'>

/** A lease on a slot: the name of the tab that holds it, and the time of the last renewal. */
export interface Mark {
  readonly name: string
  readonly atMs: number
}

/** The store of leases, which all tabs share. */
export interface Marks {
  read(place: number): Promise<Mark | undefined>
  /** Atomic compare-and-set. Writes nothing and returns false unless the slot's lease still belongs to the tab named `expected`. */
  replace(place: number, expected: string | undefined, mark: Mark): Promise<boolean>
  /** Whether the tab `name` has released the slot. A release may become visible with a delay. */
  hasLeft(place: number, name: string): boolean
}

/** A clock, in milliseconds. */
export interface Time {
  now(): number
  wait(ms: number): Promise<void>
}

/**
 * Acquires a slot and returns its number, counted from 1. `before` is the slot that this tab had before a reload, and `name` must be unique
 * to this tab. The tab holds the slot while `channel` is open and the lease is renewed every MARK_MS.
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

/** Tabs of one browser agree which of its peers each is, and a learner keeps to its share of the processor. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Channel, type Mark, type Marks, takePlace } from '../../../src/platform/browser/places.ts'
import { TimeShare } from '../../../src/platform/browser/time-share.ts'

/** Tabs that hear each other, and forget each other once closed. */
class Browser {
  readonly #channels = new Set<Channel>()
  readonly #kept = new Map<number, Mark>()
  readonly #left = new Set<string>()
  readonly #marks: Marks = {
    read: async (place) => this.#kept.get(place),
    replace: async (place, expected, mark) => {
      if (this.#kept.get(place)?.name !== expected) return false
      this.#kept.set(place, mark)
      return true
    },
    hasLeft: (_, name) => this.#left.has(name),
  }
  #opened = 0
  /** How long tabs take to hear a message, where a wait for others takes 1 ms. */
  busyMs = 0
  nowMs = 0

  open(before: number | null = null): { readonly place: Promise<number>; close(): void; crash(): void } {
    const channel: Channel = {
      onmessage: null,
      postMessage: (data: unknown) => {
        for (const other of this.#channels) {
          const hear = () => other.onmessage?.call(other as BroadcastChannel, { data } as MessageEvent)
          if (other !== channel) void (this.busyMs === 0 ? Promise.resolve() : sleep(this.busyMs)).then(hear)
        }
      },
    }
    this.#channels.add(channel)
    const name = String(100 - ++this.#opened)
    const place = takePlace(channel, this.#marks, name, before, { now: () => this.nowMs, wait: () => sleep(1) })
    const crash = () => void this.#channels.delete(channel)
    const close = () => {
      crash()
      this.#left.add(name)
    }
    return { place, close, crash }
  }
}

test('a second tab is a second peer, and one that is opened again the peer that it was', async () => {
  const browser = new Browser()
  const first = browser.open()
  assert.equal(await first.place, 1)
  assert.equal(await browser.open().place, 2)
  first.close()
  assert.equal(await browser.open().place, 1)
})

test('a tab that is too busy to answer keeps its place, and one that crashed does not', async () => {
  const browser = new Browser()
  const first = browser.open()
  assert.equal(await first.place, 1)
  browser.busyMs = 100
  const second = browser.open()
  assert.equal(await second.place, 2)
  first.crash()
  assert.equal(await browser.open(1).place, 1, 'loaded anew')
  browser.nowMs = 200_000
  assert.equal(await browser.open().place, 1)
})

test('tabs that open at once get places of their own, before they hear of each other', async () => {
  const browser = new Browser()
  browser.busyMs = 100
  const places = await Promise.all(Array.from({ length: 5 }, () => browser.open().place))
  assert.deepEqual(places.sort(), [1, 2, 3, 4, 5])
})

test('a tab keeps its place when it is loaded anew, and a copy of it gets another', async () => {
  const browser = new Browser()
  const [first, second] = [browser.open(), browser.open()]
  const places = [await first.place, await second.place]
  second.close()
  first.close()
  assert.equal(await browser.open(places[1]).place, places[1])
  assert.notEqual(await browser.open(places[1]).place, places[1])
})

test('a learner rests in proportion to its work', () => {
  const time = new TimeShare(0.25)
  time.worked(4)
  assert.equal(time.waitMs(), 0, 'short rests are put together')
  time.worked(6)
  assert.equal(time.waitMs(), 30)
  assert.equal(time.waitMs(), 0)
  time.share = 1
  time.worked(1_000)
  assert.equal(time.waitMs(), 0)
})

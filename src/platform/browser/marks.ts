/**
 * Each browser tab holds a lease ("mark") on a numbered slot ("place"), which gives the tab its peer identity and stored data (places.ts).
 * This module stores the leases in IndexedDB, whose transactions are atomic across tabs. The alternatives do not work: a write to
 * localStorage reaches tabs in other processes late, and Web Locks need HTTPS. `openMarks` rejects if the browser provides no storage.
 */
import type { Mark, Marks } from './places.ts'

const DATABASE = 'grapevine-places'
const MARKS = 'marks'
const LEFT = 'grapevine-left-'

export async function openMarks(): Promise<Marks> {
  const opening = indexedDB.open(DATABASE, 1)
  opening.onupgradeneeded = () => opening.result.createObjectStore(MARKS)
  const database = await settled(opening)
  const store = (mode: IDBTransactionMode) => database.transaction(MARKS, mode).objectStore(MARKS)
  const markIn = (marks: IDBObjectStore, place: number) => settled<Mark | undefined>(marks.get(place))
  return {
    read: (place) => markIn(store('readonly'), place),
    async replace(place, expected, mark) {
      const marks = store('readwrite')
      if ((await markIn(marks, place))?.name !== expected) return false
      await settled(marks.put(mark, place))
      return true
    },
    hasLeft: (place, name) => localStorage.getItem(LEFT + place) === name,
  }
}

/**
 * Releases the slot, so that the next tab can take it at once. This uses localStorage, because a closing page cannot wait for a
 * transaction.
 */
export function leavePlace(place: number, name: string): void {
  localStorage.setItem(LEFT + place, name)
}

function settled<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })
}

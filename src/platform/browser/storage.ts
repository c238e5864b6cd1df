/**
 * The Storage port in a browser. All tabs use one IndexedDB database, with one record per file under the key FOLDER/NAME. Throws
 * GrapevineError `storage` if the browser provides no storage or has no space left.
 */
import type { Storage } from '../../ports/storage.ts'
import { joined } from '../../util/bytes.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'

const DATABASE = 'grapevine'
const FILES = 'files'
/** This character sorts after every character of a file name, so it closes a key range over a prefix. */
const LAST = '\uffff'

export async function openStorage(folder: string): Promise<Storage> {
  const opening = indexedDB.open(DATABASE, 1)
  opening.onupgradeneeded = () => opening.result.createObjectStore(FILES)
  const database = await settled(opening)
  const inside = (name: string) => `${folder}/${name}`
  const files = (mode: IDBTransactionMode) => database.transaction(FILES, mode, { durability: 'strict' }).objectStore(FILES)
  /** Runs `work` in a transaction, and resolves once the change is on disk. */
  const change = async (work: (store: IDBObjectStore) => unknown): Promise<void> => {
    const store = files('readwrite')
    const done = new Promise<void>((resolve, reject) => {
      store.transaction.oncomplete = () => resolve()
      store.transaction.onabort = () => reject(refused(store.transaction.error))
    })
    work(store)
    await done
  }
  const read = async (name: string) => ((await settled(files('readonly').get(inside(name)))) as Uint8Array | undefined) ?? null
  return {
    read,
    write: (name, bytes) => change((store) => store.put(joined([bytes].flat()), inside(name))),
    append: (name, bytes) =>
      change((store) => {
        const before: IDBRequest<Uint8Array | undefined> = store.get(inside(name))
        before.onsuccess = () => store.put(joined([before.result ?? new Uint8Array(0), bytes]), inside(name))
      }),
    remove: (name) => change((store) => store.delete(inside(name))),
    async list(path) {
      const prefix = inside(path === '' ? '' : `${path}/`)
      const keys = await settled(files('readonly').getAllKeys(IDBKeyRange.bound(prefix, prefix + LAST)))
      return keys.map((key) => String(key).slice(prefix.length)).filter((name) => !name.includes('/'))
    },
  }
}

function settled<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(refused(request.error))
  })
}

function refused(error: DOMException | null): GrapevineError {
  const full = error?.name === 'QuotaExceededError'
  const why = full ? 'it has no room left; free some, or allow this page more' : messageOf(error)
  return new GrapevineError('storage', 'local', `This browser did not keep what belongs to the peer: ${why}.`)
}

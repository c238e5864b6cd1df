import { mkdirSync, renameSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Locks `folder` as process 4242 on node1 did `ageMs` ago. */
export function lockFromNode(folder: string, ageMs: number): void {
  const draft = join(folder, 'lock.draft')
  const then = new Date(Date.now() - ageMs)
  mkdirSync(folder, { recursive: true })
  writeFileSync(draft, JSON.stringify({ pid: 4242, began: 'b 1', token: 't', place: { host: 'node1', boot: 'b', container: 'c' } }))
  utimesSync(draft, then, then)
  renameSync(draft, join(folder, 'lock'))
}

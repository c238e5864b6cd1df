/** The environments in test/envs/simulators, and what their logs tell. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

export const simulator = (name: string): string => join(import.meta.dirname, '../envs/simulators', name)

/** Process ids of the simulators in the order in which instances were created and closed, and the names of the most that were open at once. */
export function livesIn(log: string): { made: number[]; closed: number[]; peak: string[] } {
  const lives = { made: [] as number[], closed: [] as number[], peak: [] as string[] }
  const open = new Map<string, string>()
  for (const line of existsSync(log) ? readFileSync(log, 'utf8').split('\n').filter(Boolean) : []) {
    const [what, pid = '', name = ''] = line.split(' ')
    lives[what as 'made' | 'closed'].push(Number(pid))
    if (what === 'made') open.set(pid, name)
    else open.delete(pid)
    if (open.size > lives.peak.length) lives.peak = [...open.values()]
  }
  return lives
}

/** Those that still run; a zombie does not. */
export function running(pids: readonly number[]): number[] {
  const lines = execFileSync('ps', ['-A', '-o', 'pid=,stat='], { encoding: 'utf8' }).trim().split('\n')
  return lines
    .map((line) => line.trim().split(/\s+/))
    .flatMap(([pid, state]) => (pids.includes(Number(pid)) && state![0] !== 'Z' ? [Number(pid)] : []))
}

export function assertAllEnded(log: string): void {
  const { made, closed } = livesIn(log)
  assert.ok(made.length > 0)
  assert.deepEqual(closed.toSorted(), made.toSorted())
  assert.deepEqual(running(made), [])
}

/** Waits for a minute at most. */
export async function until(holds: () => boolean): Promise<void> {
  for (let turn = 0; turn < 1_200 && !holds(); turn++) await sleep(50)
  assert.ok(holds())
}

export async function freePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as { port: number }
  await new Promise((resolve) => server.close(resolve))
  return port
}

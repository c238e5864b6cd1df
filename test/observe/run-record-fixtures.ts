import type { PeerEvent } from '../../src/observe/events.ts'
import type { Life, RecordedRun } from '../../src/observe/reports/run-record.ts'

export const RUN: RecordedRun = {
  peer: 'me',
  run: 'ab'.repeat(32),
  version: 'grapevine/1.0',
  manifest: { seed: 1 },
  settings: { quiet: false },
}
export const life = (seconds: number, changes: Partial<Life> = {}): Life => ({
  seconds,
  unixSeconds: 1_000,
  incarnation: 7,
  steps: 0,
  ...changes,
})
export const stats = (steps: number): PeerEvent => ({
  event: 'stats',
  steps,
  updates: steps / 8,
  stepsPerSecond: 100,
  returnMean: steps / 10,
  episodes: 3,
  peers: 1,
  consensusDistance: 0.01,
  bytesIn: 5,
  bytesOut: 6,
})
export const none = () => ({})

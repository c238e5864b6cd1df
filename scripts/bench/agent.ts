/**
 * `npm run bench -- agent`: how long `act` of an agent takes in a loop of 60 steps a second, and whether it learns meanwhile: the sign that it sees
 * says which of two actions earns 1. The processor time of `act` is told as well: other processes do not lengthen it.
 *
 *   --seconds 30
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { createPeer } from '../../src/index.ts'
import { threadCpuMs } from '../../src/platform/node/threads/thread-cpu.ts'
import { numberOf } from '../usage.ts'

const STEPS_PER_SECOND = 60
const EPISODE_STEPS = 10

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { seconds: { type: 'string', default: '30' } } })
  const steps = numberOf(values, 'seconds') * STEPS_PER_SECOND
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-agent-bench-'))
  const peer = createPeer({ dataDir: folder, seed: 1, set: { rolloutLength: 128 } })
  const agent = peer.agent({ observationSpace: { kind: 'box', shape: [1], low: -1, high: 1 }, actionSpace: { kind: 'discrete', n: 2 } })
  await peer.start()
  const times: number[] = []
  const cpuTimes: number[] = []
  const earned: number[] = []
  const startMs = performance.now()
  for (let step = 1; step <= steps; step++) {
    const sign = Math.sin(step * step) < 0 ? -1 : 1
    const [beforeCpuMs, beforeMs] = [threadCpuMs() ?? 0, performance.now()]
    const action = agent.act([sign])
    times.push(performance.now() - beforeMs)
    cpuTimes.push((threadCpuMs() ?? 0) - beforeCpuMs)
    earned.push(action === (sign > 0 ? 1 : 0) ? 1 : 0)
    agent.reward(earned.at(-1)!)
    if (step % EPISODE_STEPS === 0) agent.end()
    await sleep(Math.max(0, startMs + (step * 1_000) / STEPS_PER_SECOND - performance.now()))
  }
  const { updates } = peer.status()
  await peer.stop()
  rmSync(folder, { recursive: true })
  const told = (list: readonly number[]) => {
    const sorted = list.toSorted((a, b) => a - b)
    const at = (share: number) => sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))]!.toFixed(2)
    return `median ${at(0.5)} ms, 99 of 100 below ${at(0.99)} ms, longest ${at(1)} ms`
  }
  const mean = (part: readonly number[]) => (part.reduce((sum, value) => sum + value, 0) / part.length).toFixed(2)
  const quarter = Math.floor(steps / 4)
  console.log(`act: ${told(times)}; ${updates} updates meanwhile`)
  if (cpuTimes.some((ms) => ms > 0)) console.log(`processor time of act: ${told(cpuTimes)}`)
  console.log(`reward per step: ${mean(earned.slice(0, quarter))} in the first quarter, ${mean(earned.slice(-quarter))} in the last`)
}

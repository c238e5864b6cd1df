/** What the tests of the bridge share: a stand-in for Python, the processes of this one, and buffers. */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { VectorBuffers } from '../../../src/envs/contract/types.ts'
import type { Description } from '../../../src/envs/python/tasks/form.ts'
import { scratchFolder } from '../../support/scratch.ts'

/** A command that runs `script` of the shell, called python3, in a folder of its own. */
export function command(script: string): string {
  const path = join(scratchFolder(), 'python3')
  writeFileSync(path, `#!/bin/sh\n${script}\n`)
  chmodSync(path, 0o755)
  return path
}

const FAKE = fileURLToPath(new URL('./fake-child.ts', import.meta.url))

/** What Python would say of an environment with `width` numbers and two choices. */
export function described(width = 2): Description {
  return {
    observation: { type: 'f32', shape: null, parts: [{ name: 'observation', kind: 'vector', shape: [width], low: 0, high: 'Infinity' }] },
    action: { kind: 'discrete', n: 2 },
    mask: null,
    agents: 1,
    threshold: 7.5,
    maxEpisodeSteps: 20,
    id: 'Fake-v0',
    release: null,
    actionNames: null,
    draws: false,
  }
}

/**
 * The stand-in for Python as options of an environment, and the ids of its processes in the order in which they began. `answer` is what
 * it says when it is asked to describe the environment.
 */
export function fake(answer: object = { description: described() }): {
  readonly options: { python: string; starts: string }
  readonly pids: () => number[]
} {
  const starts = join(scratchFolder(), 'starts')
  writeFileSync(starts, '')
  const { observation, action, mask, agents } = described()
  const form = JSON.stringify({ observation, action, mask, agents })
  const python = command(`FAKE_FORM='${form}' FAKE_ANSWER='${JSON.stringify(answer)}' exec "${process.execPath}" "${FAKE}" "$@"`)
  return { options: { python, starts }, pids: () => readFileSync(starts, 'utf8').trim().split('\n').map(Number) }
}

/** Ids of the children of this process that run bridge.py. */
export function children(): number[] {
  const lines = execFileSync('ps', ['-A', '-o', 'pid=,ppid=,stat=,args='], { encoding: 'utf8' }).trim().split('\n')
  return lines
    .map((line) => line.trim().split(/\s+/))
    .filter(
      ([, parent, state, ...words]) => Number(parent) === process.pid && !state!.startsWith('Z') && words.join(' ').includes('bridge.py'),
    )
    .map(([pid]) => Number(pid))
}

/** Threads of this process, where the system tells; else none. */
export function threads(): number {
  return existsSync('/proc/self/task') ? readdirSync('/proc/self/task').length : 0
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

/** Those of these processes that are still there after ten seconds: what was killed is gone a moment later, when the system has cleaned up. */
export async function remaining(pids: readonly number[]): Promise<number[]> {
  for (let turn = 0; turn < 1_000 && pids.some(isAlive); turn++) await sleep(10)
  return pids.filter(isAlive)
}

export function buffers(rows: number, width: number): VectorBuffers {
  return {
    observations: new Float32Array(rows * width),
    rewards: new Float32Array(rows),
    terminated: new Uint8Array(rows),
    truncated: new Uint8Array(rows),
    finalObservations: new Float32Array(rows * width),
  }
}

/** Can python3 import these modules? */
export function imports(modules: string): boolean {
  return spawnSync('python3', ['-c', `import ${modules}`], { stdio: 'ignore' }).status === 0
}

/**
 * Why tests that need Gymnasium are skipped; false where python3 has it. Where CI is true they are never skipped: it installs gymnasium,
 * ale-py and pettingzoo, and a test that cannot find them shall fail.
 */
export function withoutGymnasium(): string | false {
  if (process.env.CI === 'true') return false
  return imports('gymnasium, ale_py, pettingzoo, pygame')
    ? false
    : 'python3 cannot import gymnasium, ale_py, pettingzoo and pygame; install them with: pip install gymnasium ale-py pettingzoo pygame-ce'
}

/**
 * The quick test files of one folder of test/ share a process. In a process of its own, a typical file spends more time on loading the
 * sources, and on V8 optimising them, than on its tests. So a file must undo what it changes in the process, or be listed in `ALONE`.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Program } from './queue.ts'
import { scratchFolder } from './scratch.ts'
import { expectedSeconds } from './seconds.ts'
import { ROOT } from './tiers.ts'

/** Files that change their process for good, or inspect all of it: its heap, handles, listeners or registered environments. */
const ALONE = [
  'test/cli/signals.test.ts',
  'test/engines/kernel-choice.test.ts',
  'test/engines/tfjs-installation.test.ts',
  'test/envs/registry.test.ts',
  'test/platform/browser/platform.test.ts',
  'test/platform/node/clock.test.ts',
  'test/platform/node/compute.test.ts',
  'test/platform/node/kernel-ranking.test.ts',
  'test/platform/node/memory-watchdog.test.ts',
  'test/platform/node/priority.test.ts',
  'test/platform/node/system/awake.test.ts',
  'test/network/host.test.ts',
  'test/util/garbage.test.ts',
]

/** A folder whose files take longer than this is divided, so that more cores can help. */
const BATCH_SECONDS = 45

export function alone(path: string): Program {
  return { path, files: [path], seconds: expectedSeconds(path) }
}

/** Returns the programs that together run each of `files` once. */
export function inBatches(files: readonly string[]): Program[] {
  const folder = scratchFolder()
  const groups = Map.groupBy(files, (path) => (ALONE.includes(path) ? path : path.split('/')[1]!))
  return [...groups].flatMap(([name, group]) =>
    divided(group).map((batch, index) => {
      if (batch.length === 1) return alone(batch[0]!)
      const path = join(folder, `${name}-${index + 1}.mjs`)
      writeFileSync(path, inTurn(batch))
      return { path, files: batch, seconds: secondsOf(batch) }
    }),
  )
}

function divided(files: readonly string[]): (readonly string[])[] {
  if (files.length === 1 || secondsOf(files) <= BATCH_SECONDS) return [files]
  const half = Math.ceil(files.length / 2)
  return [files.slice(0, half), files.slice(half)].flatMap(divided)
}

function secondsOf(files: readonly string[]): number {
  return files.reduce((sum, path) => sum + expectedSeconds(path), 0)
}

/** A program that runs each file as a suite, which confines its hooks. A file is loaded only after the previous one has ended. */
function inTurn(files: readonly string[]): string {
  const suite = (path: string) =>
    `await describe(${JSON.stringify(path)}, () => import(${JSON.stringify(pathToFileURL(join(ROOT, path)))}))`
  return ["import { describe } from 'node:test'", ...files.map(suite)].join('\n')
}

/**
 * The quick test files of one folder of test/ share a process. In a process of its own, a typical file spends more time on loading the
 * sources, and on V8 optimising them, than on its tests. So a file must undo what it changes in the process, or be listed in `ALONE`.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { scratchFolder } from './scratch.ts'
import { ROOT } from './tiers.ts'

/** Files that change their process for good, or inspect all of it: its heap, handles, listeners or registered environments. */
const ALONE = [
  'test/cli/runs.test.ts',
  'test/cli/signals.test.ts',
  'test/contract/environment.test.ts',
  'test/engines/tfjs-installation.test.ts',
  'test/engines/tfjs-native.test.ts',
  'test/engines/tfjs-own.test.ts',
  'test/engines/tfjs.test.ts',
  'test/envs/registry.test.ts',
  'test/platform/browser/platform.test.ts',
  'test/platform/node/clock.test.ts',
  'test/platform/node/compute.test.ts',
  'test/platform/node/kernel-ranking.test.ts',
  'test/platform/node/memory-watchdog.test.ts',
  'test/platform/node/priority.test.ts',
  'test/platform/node/system/awake.test.ts',
  'test/swarm/contract.test.ts',
  'test/swarm/host.test.ts',
  'test/util/garbage.test.ts',
  'test/util/v8-flags.test.ts',
  'test/wire/fuzz.test.ts',
]

/** Returns the programs that together run each of `files` once. The largest batch comes first, so that no core idles at the end. */
export function inBatches(files: readonly string[]): string[] {
  const folder = scratchFolder()
  const batches = Map.groupBy(files, (path) => (ALONE.includes(path) ? path : path.split('/')[1]!))
  return [...batches]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([name, batch]) => {
      if (batch.length === 1) return batch[0]!
      const program = join(folder, `${name}.mjs`)
      writeFileSync(program, inTurn(batch))
      return program
    })
}

/** A program that runs each file as a suite, which confines its hooks. A file is loaded only after the previous one has ended. */
function inTurn(files: readonly string[]): string {
  const suite = (path: string) =>
    `await describe(${JSON.stringify(path)}, () => import(${JSON.stringify(pathToFileURL(join(ROOT, path)))}))`
  return ["import { describe } from 'node:test'", ...files.map(suite)].join('\n')
}

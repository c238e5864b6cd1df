/** The tiers of the tests, which .github/CONTRIBUTING.md describes. Paths are relative to the repository, with `/`. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../..')

export const TIERS = ['quick', 'e2e', 'release'] as const
export type Tier = (typeof TIERS)[number]

/** The folders and files of each tier, below test/ and without `.test.ts`. The longest entry that matches a file decides its tier. */
const ENTRIES: Readonly<Record<Tier, readonly string[]>> = {
  quick: [
    'average/',
    'cli/',
    'contract/',
    'cooperation/',
    'daemon/',
    'engines/',
    'envs/',
    'gradients/',
    'launch/',
    'learn/',
    'library/',
    'limits/',
    'observe/',
    'peer/',
    'platform/',
    'settings/',
    'sim/',
    'store/',
    'network/',
    'tools/',
    'util/',
    'wire/',
    'build-chunks',
    'index',
    'refusals',
    'smoke',
  ],
  e2e: [
    // Starting, joining, killing and resuming
    'e2e/cli/daemon',
    'e2e/invite',
    'e2e/failed-join',
    'e2e/index-blocks',
    'e2e/resume',
    'e2e/run-policy',
    'e2e/starting-policy',
    'e2e/required-option',
    'e2e/findings',
    'e2e/stop-steps',
    'e2e/swarm',
    'e2e/swarm/gossip',
    'e2e/swarm/group',
    'e2e/swarm/stored-runs',
    'sim/long/faults',
    'e2e/threads/hand-over',
    'e2e/threads/aborted-start',
    'e2e/threads/outage',
    'envs/host/faults',
    'e2e/averaging',
    // Hosts
    'e2e/hosts',
    'e2e/compare-hosts',
    'e2e/sample',
    'e2e/private',
    // Both libraries, and training loops
    'e2e/library/train',
    'e2e/custom-algorithm',
    'envs/bridge/gymnasium',
    'python/train-in-process',
    'python/sensors',
    'python/loops',
    'python/policy',
    'python/rules',
    'python/deployed',
    'python/edits',
    'python/scripts',
    // The dashboard, and a browser tab
    'e2e/browser/page',
    'e2e/browser/present',
    'e2e/browser/two-tabs',
    // Native TensorFlow
    'e2e/cli/tensorflow',
    // The GPU engine, on a software adapter
    'e2e/gpu',
    'engines/webgpu',
    // The installed package, and what the releases stored
    'release/tarball',
    'release/stored',
    // Logic that takes too long for the quick tier
    'long/',
    'cli/runs',
    'gradients/oracle',
    'engines/critic-only',
    'engines/tables',
    'learn/resume',
    'learn/sensors',
    'learn/true-figures',
    'sim/compare/scoring',
    'peer/ranking',
    'platform/node/compute',
    'platform/node/kernel-ranking',
    'settings/hindsight',
    'contract/strategy',
    'engines/kernels/native',
    'engines/tfjs',
    'engines/tfjs-native',
    'engines/tfjs-own',
    'learn/own-model',
    'learn/recipe',
    'learn/tables',
    'platform/node/data-folder',
    'platform/node/lock',
    'platform/node/play',
    'platform/node/strip-cache',
    'settings/defaults',
    'network/contract',
    'util/v8-flags',
    'wire/fuzz',
    // The runner itself
    'e2e/runner',
    // Digests of what is learned and simulated
    'e2e/recorded',
    'learning/digests',
    'sim/long/conservation',
  ],
  release: ['e2e/', 'envs/bridge/', 'learning/', 'platforms/', 'python/', 'release/', 'sim/long/'],
}

/** Every file under `folder`, sorted, without installed packages. */
export function filesUnder(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => name !== 'node_modules')
    .flatMap((entry) => (entry.isDirectory() ? filesUnder(`${folder}/${entry.name}`) : [`${folder}/${entry.name}`]))
    .sort()
}

/** Every file that is named like a test, whatever its ending. Those in scripts/examples are run by e2e/examples.test.ts. */
export function testFiles(): string[] {
  return ['src', 'test'].flatMap(filesUnder).filter((path) => /\.(test|spec)\.\w+$/.test(path))
}

function matches(entry: string, path: string): boolean {
  return entry.endsWith('/') ? path.startsWith(`test/${entry}`) && path.endsWith('.test.ts') : path === `test/${entry}.test.ts`
}

export function tierOf(path: string): Tier | undefined {
  const matching = TIERS.flatMap((tier) => ENTRIES[tier].filter((entry) => matches(entry, path)).map((entry) => ({ tier, entry })))
  return matching.sort((a, b) => b.entry.length - a.entry.length)[0]?.tier
}

export function filesOf(tier: Tier): string[] {
  return testFiles().filter((path) => tierOf(path) === tier)
}

/** One sentence for each of `files` that no tier runs, and for each entry that matches none of them. */
export function tierFaults(files: readonly string[]): string[] {
  const stray = files.filter((path) => tierOf(path) === undefined)
  const unused = TIERS.flatMap((tier) => ENTRIES[tier]).filter((entry) => !files.some((path) => matches(entry, path)))
  return [
    ...stray.map(
      (path) =>
        `${path} belongs to no tier, so no command runs it. A test must end in .test.ts, and lie in a folder that test/support/tiers.ts lists.`,
    ),
    ...unused.map((entry) => `test/support/tiers.ts lists ${entry}, which matches no test file. Correct or remove that entry.`),
  ]
}

/** Custom environments in folders of their own, and what a peer with one of them says to the manifest of another. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { loadOwnModule } from '../../src/envs/loading/own-module.ts'
import { checkCompatible } from '../../src/peer/joining/compatible.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { earlyOptions } from '../../src/settings/assignments.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeManifest, encodeManifest, type Manifest, requireOwn } from '../../src/wire/manifest.ts'
import { scratchFolder } from './scratch.ts'

export type Files = Readonly<Record<string, string>>
type Flags = Readonly<Record<string, unknown>>

/** Writes `files` into a new folder; returns the path of the first. */
export function written(files: Files): string {
  const folder = scratchFolder()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return join(folder, Object.keys(files)[0]!)
}

/** As an editor on Windows saves them. */
export function withCrlf(files: Files): Files {
  return Object.fromEntries(Object.entries(files).map(([name, text]) => [name, text.replaceAll('\n', '\r\n')]))
}

/** The manifest of `grapevine start --env FILE`, as other peers read it. */
export async function createdWith(file: string, flags: Flags = {}): Promise<Manifest> {
  const { id, module } = await loadOwnModule(file, earlyOptions([flags.set]))
  const settings = resolveSettings({
    command: 'start',
    addresses: [],
    flags: { preset: 'classic', ...flags, env: id },
    file: null,
    modules: [module],
    randomSeed: 1,
  })
  assert.ok('newRun' in settings.run)
  const plan = planRun(settings.run.newRun, seededRandom(1), 'this peer', settings)
  return requireOwn(decodeManifest(encodeManifest({ ...plan, initialDigest: '0'.repeat(64) })))
}

export function namesIn({ environment }: Manifest): string[] | undefined {
  return environment.files?.digests.map(([name]) => name)
}

/** Why `grapevine join --env FILE`, or with `resume` among the flags `start --resume`, refuses the run; null: it takes part. */
export async function refusalOf(manifest: Manifest, file: string, flags: Flags = {}): Promise<string | null> {
  const { module } = await loadOwnModule(file, earlyOptions([flags.set]))
  const how = 'resume' in flags ? { command: 'start' as const, addresses: [] } : { command: 'join' as const, addresses: ['127.0.0.1:4001'] }
  try {
    checkCompatible(manifest, resolveSettings({ ...how, flags, file: null, modules: [module], randomSeed: 1 }), 'resume' in flags)
    return null
  } catch (error) {
    assert.ok(error instanceof GrapevineError && error.code === 'cannot_join', String(error))
    return error.message
  }
}

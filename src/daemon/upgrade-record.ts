/**
 * Reads a run's record as today's peers write it. Releases up to 0.9.0 kept private values (envs/identity/privacy) in its manifest, settings and
 * events, and those before 0.9.0 recorded no training time.
 */
import { privateOptions, withSeals } from '../envs/identity/privacy/arguments.ts'
import { withoutPrivateText } from '../envs/identity/privacy/text.ts'
import { RunRecord } from '../observe/reports/run-record.ts'
import type { Manifest } from '../wire/manifest.ts'
import { privateValues, withoutPrivateOptions } from './private-values.ts'

export function decodeRecord(bytes: Uint8Array): RunRecord {
  const record = RunRecord.decode(bytes)
  const manifest = Object(record.run?.manifest) as Partial<Manifest>
  const { environment, nonce = '' } = manifest
  if (environment?.options === undefined) return record
  const stored = Object(record.run?.settings)
  const settings = withoutPrivateOptions(stored, environment)
  if (Object.keys(privateOptions(environment)).length === 0 && JSON.stringify(settings) === JSON.stringify(stored)) return record
  const values = privateValues({ environmentOptions: {}, ...stored, envVars: [] }, environment)
  // Only sentences are searched, because an id or a path of Grapevine's own may happen to contain an argument.
  const hide = (_: string, value: unknown) => (typeof value === 'string' && value.includes(' ') ? withoutPrivateText(value, values) : value)
  const lines = record
    .lines()
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line, hide))
    .map((line) => (line.kind === 'run' ? { ...line, manifest: withSeals(manifest, nonce), settings } : line))
  return RunRecord.parse(lines.map((line) => JSON.stringify(line)).join('\n'))
}

/** The seconds for which the recorded run has trained. Where the record has no training time, the uptime of the run's creator stands in. */
export function trainedSeconds(record: RunRecord, uptimeSeconds: number, isCreator: boolean): number | undefined {
  return record.lastStatus?.status.trainingSeconds ?? (isCreator ? uptimeSeconds : undefined)
}

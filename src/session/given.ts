/**
 * What the user gave to `start` or `join`, with the files that it names. The environment must be loaded before the settings can be resolved,
 * so the flags are laid over the settings file here, once and without validation. `resolveSettings` validates both later.
 */

import { continuedOptions, storedEnvironment } from '../daemon/run-environment.ts'
import { namedSource } from '../envs/identity/source.ts'
import { withHostsFiles } from '../launch/hosts-file.ts'
import { readNetworkModule } from '../platform/node/own-network.ts'
import { bringBack } from '../platform/node/rescue.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import type { ProgramOffer } from '../ports/program.ts'
import { earlyAssignments, withAssigned, withSetParsed } from '../settings/assignments.ts'
import { told } from '../settings/faults.ts'
import type { ConfigFile } from './config-file.ts'
import type { PeerFlags } from './flags.ts'
import type { Io } from './io.ts'
import { type GraphNote, graphNote, withPartnerGraph } from './partner-graph.ts'

const DETACH_NEEDS_HOSTS =
  '--detach leaves the training to the peers of --hosts, and none is named; for this machine add --hosts localhost.'

type Values = PeerFlags['settings']

export interface Given {
  /** The flags, with what `--detach` and a continued run add to them. */
  readonly onLine: Values
  readonly file: ConfigFile | null
  /** Each setting's value on the command line, or else in the file. */
  readonly merged: Values
  /** The values of `--set` in the file and on the command line, which wins. */
  readonly sets: readonly unknown[]
  readonly dataDir: string | undefined
  /** The environment of the stored run that `--continue` takes up, if that is a custom environment. */
  readonly stored: Awaited<ReturnType<typeof storedEnvironment>>
  /** The mistakes found so far. Later steps add theirs, and `resolveSettings` reports all of them at once. */
  readonly faults: PeerFlags['faults'][number][]
  readonly note: GraphNote
}

export async function readGiven(flags: PeerFlags, io: Io): Promise<Given> {
  const faults = [...flags.faults]
  const note = graphNote(io, flags)
  const typed = withSetParsed(flags.settings)
  const file = await readConfig(flags.config, { ...typed, registeredId: flags.registeredId }, note).catch(
    told(faults, ['env', 'algo'], typed),
  )
  const inFile: Values = Object(file?.values)
  const merged = { ...inFile, ...Object.fromEntries(Object.entries(typed).filter(([, value]) => value !== undefined && value !== null)) }
  if (flags.detach && merged.hosts === undefined) faults.push({ code: 'usage', message: DETACH_NEEDS_HOSTS })
  // With --detach, this process starts peers on --hosts and then exits, so it only observes. If it trained, it could reach the goal of
  // --until and stop those peers before it detaches.
  const asked: Values = flags.detach && merged.hosts !== undefined ? { ...typed, observe: true } : typed

  const dataDir = [typed['data-dir'], typed.resume, inFile['data-dir']].find((value) => typeof value === 'string')
  if (dataDir !== undefined && !flags.dryRun) await bringBack(dataDir)
  const { env } = merged
  const isContinued = merged.continue === true && typeof env === 'string' && namedSource(env) !== null
  const stored = isContinued && dataDir !== undefined ? await storedEnvironment(dataDir) : null
  const onLine = stored === null ? asked : withAssigned(asked, continuedOptions(String(env), stored.environment, [inFile.set, asked.set]))
  return { onLine, file, merged, sets: [inFile.set, onLine.set], dataDir, stored, faults, note }
}

/** Reads the files of `--network`, `--program`, `--partner` and `--hosts`. The contents of the last two replace their paths in `onLine`. */
export async function readNamedFiles({
  onLine,
  merged,
  faults,
  note,
}: Given): Promise<{ networkModule: OwnModule | null; program: ProgramOffer | null; onLine: Values }> {
  const networkModule = await readNetwork(merged.network).catch(told(faults, ['network']))
  const program = await readProgram(onLine.program).catch(told(faults, ['program']))
  const withGraph = (await withPartnerGraph(onLine, note).catch(told(faults, ['partner']))) ?? onLine
  return { networkModule, program, onLine: (await withHostsFiles(withGraph).catch(told(faults, ['hosts']))) ?? withGraph }
}

/** Reads the settings file, if there is one. The YAML parser is imported on demand, because most daemons start without such a file. */
async function readConfig(path: string | null, flags: PeerFlags['settings'], note: GraphNote): Promise<ConfigFile | null> {
  if (path === null) return null
  const file = await (await import('./config-file.ts')).readConfigFile(path, earlyAssignments([flags.set]), note, flags)
  return { ...file, values: withSetParsed(await withHostsFiles(file.values)) }
}

/** Reads the module of `--network`. A value that is not a string is ignored here, because the settings schema reports it. */
async function readNetwork(path: unknown): Promise<OwnModule | null> {
  return typeof path === 'string' && path !== '' ? readNetworkModule(path) : null
}

async function readProgram(path: unknown): Promise<ProgramOffer | null> {
  if (typeof path !== 'string') return null
  return (await import('../platform/node/program/offer.ts')).readProgramOffer(path)
}

/**
 * Runs that programs of the users' train: creating one, and taking part in one. Each program begins with weights of its own, so the manifest has no
 * digest of them; who joins takes over the weights of a peer, as everywhere.
 */

import type { Cooperation } from '../../cooperation/types.ts'
import { programSlices } from '../../engines/layout/slices.ts'
import { describeDifference } from '../../learn/networks/difference.ts'
import { counterparts } from '../../learn/networks/program-tensors.ts'
import type { PeerId } from '../../ports/network.ts'
import type { ProgramOffer, ProgramSpec } from '../../ports/program.ts'
import type { Random } from '../../ports/random.ts'
import type { NewProgramRun } from '../../settings/new-run.ts'
import { GrapevineError } from '../../util/errors.ts'
import { encodeManifest, type ProgramManifest } from '../../wire/manifest.ts'
import { type PeerPorts, type Run, runOf } from '../run/run.ts'
import { agreedBy } from './agreed.ts'

/** `self`: the creator, which is the server where no other peer is named. */
export function planProgramRun(newRun: NewProgramRun, random: Random, self: PeerId): ProgramManifest {
  return explainProgramRun(newRun, random, self).plan
}

/** The plan, and why its peers cooperate as it says. */
export function explainProgramRun(
  newRun: NewProgramRun,
  random: Random,
  self: PeerId,
): { plan: ProgramManifest; cooperation: Cooperation } {
  const { program } = newRun
  const slices = programSlices(program).map(({ length }) => length)
  const parameterCount = slices.reduce((sum, length) => sum + length, 0)
  const { agreed, cooperation } = agreedBy(newRun, { parameterCount, slices, moments: [] }, {}, random, self)
  return { plan: { ...agreed, program }, cooperation }
}

export async function createProgramRun(newRun: NewProgramRun, ports: PeerPorts): Promise<Run> {
  const { plan, cooperation } = explainProgramRun(newRun, ports.random, ports.network.id)
  return { ...(await programRun(encodeManifest(plan), plan, ports, false)), cooperation }
}

/** The run of a manifest that fits the program which started this peer. `joined`: as of Run. */
export async function programRun(manifestBytes: Uint8Array, manifest: ProgramManifest, ports: PeerPorts, joined: boolean): Promise<Run> {
  const learner = await ports.workers.program?.(manifest.program)
  if (learner === undefined) throw noProgram(manifest.program.task)
  const first = await learner.snapshot()
  // Of weights that are no peer's, so that the sketches of all compare.
  return runOf(manifestBytes, manifest, null, learner, joined, { ...first, parameters: new Float32Array(first.parameters.length) })
}

/** Is this the run of such a program? Throws `cannot_join`, naming the field that differs. */
export function checkProgram({ program: theirs }: ProgramManifest, offer: ProgramOffer | null): void {
  if (offer === null) throw noProgram(theirs.task)
  const ours = asInRun(offer, theirs)
  if (theirs.task !== ours.task) throw cannotJoin('task', `its task is ${quoted(theirs.task)} there and ${quoted(ours.task)} here`)
  const difference = describeDifference(programSlices(ours), programSlices(theirs))
  if (difference !== null) throw cannotJoin('parameters', difference)
  for (const [i, { name, type }] of theirs.parameters.entries()) {
    const here = ours.parameters[i]!.type
    if (type !== here) throw cannotJoin('parameters', `network ${name} is ${type} there and ${here} here`)
  }
  if (String(theirs.normalisers) !== String(ours.normalisers))
    throw cannotJoin('normalisers', `its normalisers have [${theirs.normalisers}] values there and [${ours.normalisers}] here`)
  if (theirs.essential !== ours.essential && offer.essentialAlike?.includes(theirs.essential) !== true)
    throw cannotJoin('essential', 'the settings that the training loop marks as essential differ there and here; give the same')
}

/** The offer's tensors as the run names and orders them, then those that the run lacks. Buffers that it lacks are no obstacle. */
function asInRun({ spec, buffers }: ProgramOffer, run: ProgramSpec): ProgramSpec {
  const { matched, extra } = counterparts(spec.parameters, run.parameters)
  const optional = new Set(buffers)
  const found = matched.flatMap(({ ours, theirs }) => (ours === undefined ? [] : [{ ...ours, name: theirs.name }]))
  return { ...spec, parameters: [...found, ...extra.filter(({ name }) => !optional.has(name))] }
}

function noProgram(task: string): GrapevineError {
  return cannotJoin(
    'program',
    `a custom training loop trains it (${task}), and this peer has none; in Python, give the address to grapevine.Swarm(..., join=ADDRESS)`,
  )
}

function quoted(task: string): string {
  return JSON.stringify(task)
}

function cannotJoin(field: string, reason: string): GrapevineError {
  return new GrapevineError('cannot_join', 'local', `Cannot take part in this run: ${reason}.`, { field })
}

/**
 * Creates and joins runs that custom training loops ("programs") train. Each loop starts with its own weights, so the manifest has no
 * digest of initial weights. As in any run, a joiner copies another peer's weights.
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

/** `self` is the creator, which becomes the parameter server of the `server` strategy unless another peer is named. */
export function planProgramRun(newRun: NewProgramRun, random: Random, self: PeerId): ProgramManifest {
  return explainProgramRun(newRun, random, self).plan
}

/** Like `planProgramRun`, but also returns the chosen way of cooperating, with its reasons. */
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
  const joined = false
  return { ...(await programRun(encodeManifest(plan), plan, ports, joined)), cooperation }
}

/**
 * Builds the run from a manifest that matches the training loop which started this peer. `joined` is false if this peer created the run.
 */
export async function programRun(manifestBytes: Uint8Array, manifest: ProgramManifest, ports: PeerPorts, joined: boolean): Promise<Run> {
  const learner = await ports.workers.program?.(manifest.program)
  if (learner === undefined) throw noProgram(manifest.program.task)
  const first = await learner.snapshot()
  // Heartbeats summarise a peer's weights relative to the initial ones. Each loop starts with other weights, so all peers use zeros
  // instead, which keeps the summaries comparable.
  return runOf(manifestBytes, manifest, null, learner, joined, { ...first, parameters: new Float32Array(first.parameters.length) })
}

/** Checks that the local training loop matches the run. Throws `cannot_join`, naming the field that differs. */
export function checkProgram({ program: theirs }: ProgramManifest, offer: ProgramOffer | null): void {
  if (offer === null) throw noProgram(theirs.task)
  const ours = asInRun(offer, theirs)
  if (theirs.task !== ours.task)
    throw cannotJoin('task', `its task is ${JSON.stringify(theirs.task)} there and ${JSON.stringify(ours.task)} here`)
  const difference = describeDifference(programSlices(ours), programSlices(theirs))
  if (difference !== null) throw cannotJoin('parameters', difference)
  for (const [i, { name, type }] of theirs.parameters.entries()) {
    const here = ours.parameters[i]!.type
    if (type !== here) throw cannotJoin('parameters', `network ${name} is ${type} there and ${here} here`)
  }
  if (String(theirs.normalisers) !== String(ours.normalisers))
    throw cannotJoin('normalisers', `its normalisers have [${theirs.normalisers}] values there and [${ours.normalisers}] here`)
  // `essential` is a digest of the settings that all loops must share. `essentialAlike` covers other spellings, such as 10 for 10.0.
  if (theirs.essential !== ours.essential && offer.essentialAlike?.includes(theirs.essential) !== true)
    throw cannotJoin('essential', 'the settings that the training loop marks as essential differ there and here; give the same')
}

/**
 * The local loop's spec with its tensors named and ordered as in the run, followed by those that the run lacks. Buffers that the run lacks
 * are left out, because they do not prevent joining.
 */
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

/** `obstacle` is the code that the run's peers are told (report.ts), where `field` would say too little. */
export function cannotJoin(field: string, reason: string, obstacle?: string): GrapevineError {
  return new GrapevineError('cannot_join', 'local', `Cannot take part in this run: ${reason}.`, { field, ...(obstacle && { obstacle }) })
}

/** The sentences about instances that are not independent. */

import { assignment, flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { oneInstanceHint } from '../contract/options/indexed.ts'
import { sourceOf } from '../identity/source.ts'
import { PROCESSES_MAX } from '../python/limits.ts'
import { OFFSETS_MAX, type Rounded } from './coarse.ts'
import type { Rehearsal } from './rehearsal.ts'

function unitOf(id: string): string {
  return sourceOf(id).inPython ? 'process' : 'thread'
}

/** Says why each instance gets its own process or thread. Null if the instances need none. */
export function isolationText(id: string, { sharing, clash, randomness }: Rehearsal): string | null {
  const text = (reason: string, remedy: string): string =>
    `Each instance of ${id} gets its own ${unitOf(id)}, because ${reason}. With fast steps that takes several times the CPU time${remedy}.`
  if (sharing === 'shared') return text(`they share state: ${clash}`, '; to avoid it, keep all state in the instance')
  if (sharing !== 'unproven') return null
  const unproven = 'so nothing shows that they are independent'
  if (randomness !== 'unseeded') return text(`a few steps could not be repeated, ${unproven}`, '')
  return text(`the same seed and actions give other steps, ${unproven}`, '; to avoid it, draw all random numbers from the seed of reset')
}

/** The refusal of several instances that disturb each other wherever they run. `wereApart` says whether each had its own process or thread. */
export function exclusiveError(id: string, clash: string, wereApart: boolean, isIndexed: boolean): GrapevineError {
  const where = wereApart ? `, even with a ${unitOf(id)} each` : ''
  const asFile = wereApart ? '' : "keep all state in the instance, give the environment's file so that each instance gets its own thread, "
  const message = `Instances of ${id} share state${where}: ${clash}. Training would learn from mixed-up episodes or fail, so ${asFile}${oneInstanceHint(isIndexed)}.`
  return new GrapevineError('shared_state', 'local', message, { id })
}

/** The refusal of fewer `workers` than instances, where the instances need one each. */
export function tooFewWorkersError(id: string, workers: number, instances: number): GrapevineError {
  const setting = sourceOf(id).inPython ? assignment('env.processes', workers) : flag('actors')
  const message = `Instances of ${id} share state, so each of the ${instances} needs its own ${unitOf(id)}; leave out ${setting}.`
  return new GrapevineError('shared_state', 'local', message, { id })
}

/** The refusal of more isolated Python instances than a peer has processes. `why` is their `isolationText`. */
export function tooManyProcessesError(why: string): GrapevineError {
  const remedy = `use ${assignment('environments', PROCESSES_MAX)}, or if they may share a process, ${assignment('env.processes', PROCESSES_MAX)}`
  return new GrapevineError('shared_state', 'local', `${why} A peer has at most ${PROCESSES_MAX} processes; ${remedy}.`)
}

/** For the finding `precision_lost`. */
export function roundedText(id: string, { name, value, why }: Rounded): string {
  const cause = {
    'far apart': 'Its values lie too far apart for one offset to mend that',
    'too many': `More than ${OFFSETS_MAX} inputs would need an offset`,
    roles: 'Agents whose spaces differ cannot be given an offset',
    inherited: `The policy of ${flag('init-from')} was trained on values that are far from these`,
  }[why]
  const other = why === 'inherited' ? `, or leave ${flag('init-from')} out` : ''
  return `In ${id}, ${name} is about ${Number(value.toPrecision(7))} and changes by so little that float32, in which networks compute, rounds the changes away. ${cause}. Observe it relative to a nearby point, such as the start of the episode${other}.`
}

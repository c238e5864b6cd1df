/**
 * Decides which run a daemon takes part in: a new run, a run stored in the data folder, or a run that the daemon joins, whose creator has
 * chosen its settings.
 */

import type { OwnModule } from '../ports/learner-settings.ts'
import type { ProgramOffer } from '../ports/program.ts'
import { assignedName, flag } from '../util/advice.ts'
import type { Asked } from './asked.ts'
import { type Assigned, ENVIRONMENT_PREFIX, OWN_ASSIGNMENTS } from './assignments.ts'
import type { Faults } from './faults.ts'
import { type GivenSettings, NEW_RUN_NAMES } from './flags.ts'
import type { JoinTarget } from './join-words.ts'
import { type NewProgramRun, type NewRun, proposeProgramRun, proposeRun } from './new-run.ts'

/**
 * A run to create, to resume or to join. A resumed run is the data folder's last run, or the run whose id begins with `runDigits`. For a
 * join, an invite token also gives the run id, and may give the run's secret in hex, which must never be printed.
 */
export type RunChoice =
  | ProposedRun
  | { readonly resume: true; readonly runDigits?: string }
  | { readonly join: readonly string[]; readonly runId?: string; readonly secret?: string; readonly proposed?: ProposedRun }

/**
 * A run to create. With `--rendezvous`, the first process to arrive creates the run and the others join it. Each of those joiners also has
 * a proposed run: the one that it would have created had it arrived first.
 */
export type ProposedRun = { readonly newRun: NewRun } | { readonly program: NewProgramRun }

export function chooseRun(
  sources: {
    readonly command: 'start' | 'join'
    readonly randomSeed: number
    readonly modules?: readonly OwnModule[]
    readonly program?: ProgramOffer | null
  },
  asked: Asked,
  target: JoinTarget,
  faults: Faults,
): RunChoice {
  const { given, sets } = asked
  const assigned: Assigned = Object.assign({}, ...sets)
  const resumes = given.resume !== undefined && given.resume !== false
  if (resumes && given.continue === true) {
    faults.add('usage', '--continue resumes the run of the data folder by itself; leave --resume out.')
  }
  const hasEnvironment = sources.program == null
  if (sources.command === 'join') {
    if (resumes) faults.add('usage', '--resume goes with start; grapevine start --resume finds the swarm by itself.')
    if (given.rendezvous !== undefined)
      faults.add('usage', `${flag('rendezvous')} goes with start, on every machine: it decides itself who joins.`)
    return join(target, assigned, hasEnvironment, faults)
  }
  if (resumes) return resume(given, assigned, hasEnvironment, faults)
  const { program, randomSeed } = sources
  return program == null ? proposeRun(asked, randomSeed, faults) : proposeProgramRun(program.spec, given, assigned, randomSeed, faults)
}

/** Whether `text` is a prefix of a run id, as in messages and checkpoint names. A folder with such a name must be written as ./NAME. */
export function isRunDigits(text: string): boolean {
  return /^[0-9a-f]{8,64}$/.test(text)
}

function resume(given: GivenSettings, assigned: Assigned, hasEnvironment: boolean, faults: Faults): RunChoice {
  for (const name of NEW_RUN_NAMES) {
    if (name in given) faults.add('usage', `${flag(name)} is decided by the run that is resumed; leave it out.`)
  }
  refuseForeign(assigned, 'is resumed', hasEnvironment, faults)
  if (typeof given.resume === 'string' && isRunDigits(given.resume)) return { resume: true, runDigits: given.resume }
  const folder = given['data-dir']
  if (typeof given.resume === 'string' && folder !== undefined && folder !== given.resume) {
    faults.add(
      'usage',
      `--resume names the folder ${given.resume} and ${flag('data-dir')} the folder ${folder}; a run resumes where it is stored.`,
    )
  }
  return { resume: true }
}

/**
 * Adds a fault for each `--set` value that the existing run decides. `what` completes "the run that ...", such as "you join". Options of the
 * environment are allowed, and are compared with the run's once its manifest is known.
 */
function refuseForeign(assigned: Assigned, what: string, hasEnvironment: boolean, faults: Faults): void {
  for (const name of Object.keys(assigned)) {
    if (OWN_ASSIGNMENTS.includes(name) || (hasEnvironment && name.startsWith(ENVIRONMENT_PREFIX))) continue
    faults.add(
      'usage',
      `${assignedName(`"${name}"`)} is decided by the run that ${what}; only ${OWN_ASSIGNMENTS.slice(0, -1).join(', ')} and ${OWN_ASSIGNMENTS.at(-1)} are your own.`,
    )
  }
}

function join(target: JoinTarget, assigned: Assigned, hasEnvironment: boolean, faults: Faults): RunChoice {
  refuseForeign(assigned, 'you join', hasEnvironment, faults)
  const { addresses, runId, secret } = target
  return { join: addresses, ...(runId === null ? {} : { runId }), ...(secret === null ? {} : { secret }) }
}

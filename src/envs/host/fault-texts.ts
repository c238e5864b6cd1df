/** The messages and errors about an environment's faults, which are the same in both languages. */
import { checking } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { oneInstanceHint } from '../contract/options/indexed.ts'
import { TOO_MANY_ROWS } from '../contract/options/max-rows.ts'
import { sourceOf } from '../identity/source.ts'
import type { GivenUp } from './patience.ts'
import type { Fault } from './protocol.ts'

/** What a message needs to know beside the fault. */
export interface Scene {
  readonly id: string
  /** The numbers by which messages call the instances that have failed. */
  readonly instances: readonly number[]
  /** Their seeds, if they failed in a reset that had seeds. */
  readonly seeds?: readonly number[] | undefined
  /** Whether the environment's options contain `{index}`. */
  readonly isIndexed?: boolean
}

const OUTCOMES: Readonly<Record<Fault['of'], string>> = {
  instance: 'it was recreated',
  row: 'the episode of that row was cut',
  vector: 'it was recreated and all its episodes were cut',
  worker: 'it is started again and new episodes begin there',
}

/** The systems' words for a port that is taken. */
const IN_USE = /address already in use|EADDRINUSE|only one usage of each socket address/i

export function faultText(fault: Fault, scene: Scene): string {
  const cut = fault.of === 'instance' && fault.call === 'step' ? ' and its episode was cut' : ''
  return `${subjectOf(fault, scene)} ${causeOf(fault, scene)}; ${OUTCOMES[fault.of]}${cut}. ${fault.advice ?? ''}`.trimEnd()
}

/** The error for a fault that nobody mends. It is what the environment threw, if that happened in this thread. */
export function faultError(fault: Fault, scene: Scene): unknown {
  const message = `${subjectOf(fault, scene)} ${causeOf(fault, scene)}. ${fault.advice ?? ''}`.trimEnd()
  return fault.thrown ?? new GrapevineError('environment_failed', 'local', message, { id: scene.id })
}

export function givenUpError(fault: Fault, scene: Scene, { times, stillSteps }: GivenUp): GrapevineError {
  const { worker, thrown, problem, silentMs, advice = '' } = fault
  const [subject, it] = worker ? [scene.id, `its ${worker.kind}`] : [subjectOf(fault, scene), 'it']
  const cause = causeOf(fault, scene)
  const remedy = IN_USE.test(cause) ? `its instances need the same address, so ${oneInstanceHint(scene.isIndexed === true)}` : checking()
  const message = `${subject} is given up because ${it} failed ${times} times in a row, at last because it ${cause}; ${remedy}. ${advice}`
  const data = { id: scene.id, lastFault: `${it} ${cause}`, stillSteps, ...(problem && { problem }), ...(silentMs && { silentMs }) }
  const error = new GrapevineError('environment_failed', 'local', message.trimEnd(), data)
  return Object.assign(error, thrown !== undefined && !(thrown instanceof GrapevineError) && { cause: thrown })
}

function subjectOf({ of, worker }: Fault, { id, instances }: Scene): string {
  if (worker === undefined) return of === 'vector' ? `The vector environment ${id}` : `Environment ${instances[0]} of ${id}`
  const numbers = instances.length === 1 ? `environment ${instances[0]}` : `environments ${instances[0]} to ${instances.at(-1)}`
  return `The ${worker.kind} ${worker.id} of ${id} (${numbers})`
}

/** A server resets an instance within the step that ends its episode, so a worker that is lost cannot say which of the two calls failed. */
function causeOf({ of, call, reason }: Fault, { seeds = [] }: Scene): string {
  const named = of === 'worker' && seeds.length > 1 ? `the seeds ${seeds.join(', ')}` : `the seed ${seeds[0]}`
  const where = call === 'reset' && seeds.length > 0 ? `in reset with ${named}` : ''
  if (of !== 'worker') return `${reason} ${where}`.trimEnd()
  return `${reason} (${where || (call === 'step' ? "in step, or in the reset after an episode's last step" : 'in reset')})`
}

/**
 * Calls `make`, and reports an exception from a custom environment's constructor as `environment_failed`, so that it does not count as a
 * crash of the learner. Such an exception can also come late in a run, when a worker or a learner that hung is replaced.
 */
export function created<Made>(id: string, make: () => Made): Made {
  try {
    return make()
  } catch (error) {
    if (error instanceof GrapevineError || sourceOf(id).kind !== 'module') throw error
    const lastFault = `it threw "${messageOf(error)}"`
    throw new GrapevineError('environment_failed', 'local', `${id} could not be created: ${lastFault}; ${checking()}.`, { lastFault })
  }
}

export function closedError(id: string): GrapevineError {
  return new GrapevineError('closed', 'local', `${id} was closed and takes no more calls; make it again.`)
}

/** Whether `error` says that an environment failed or hung too often in a row, or returned too many rows. */
export function isEnvironmentGivenUp(error: unknown): boolean {
  return error instanceof GrapevineError && ['environment_failed', 'environment_hung', TOO_MANY_ROWS].includes(error.code)
}

/** Closes an environment after a fault. An error of `close` is dropped, because the original fault is the one to report. */
export function closeBroken(environment: { close(): void }): void {
  try {
    environment.close()
  } catch {}
}

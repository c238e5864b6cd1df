/** The rehearsal of an environment in this thread, on a clock that stands still. */
import { canIsolate } from '../../src/envs/placement.ts'
import { playAlone } from '../../src/envs/rehearsal/plays.ts'
import { rehearse } from '../../src/envs/rehearsal/rehearsal.ts'
import { stageHere } from '../../src/platform/node/preflight/stage.ts'

const nowMs = () => 0

/** What one instance shows. */
export const findingsOf = (id: string, options = {}) => playAlone(id, options, 'brief', { nowMs }).findings

export const rehearsed = (id: string, options = {}) =>
  rehearse(stageHere(id, options, nowMs), { depth: 'thorough', hasSeveral: true, canIsolate: canIsolate(id, options) })

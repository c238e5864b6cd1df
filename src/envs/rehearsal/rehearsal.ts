/**
 * The rehearsal: everything that a custom environment plays before training opens it. It returns one value, which the run's plan, its
 * warnings, its store and `envs --check` all read.
 *
 * A `Stage` runs each play where a hang or a crash harms nothing else. The stage has loaded the environment and read its spaces by then,
 * and its plays use that same import for as long as they can. No play has more than two instances, and none has more than the run may have.
 */
import { GrapevineError } from '../../util/errors.ts'
import { OFFSETS } from '../contract/options/offsets.ts'
import { PARTS_LEFT_OUT } from '../contract/options/order.ts'
import type { UsedFiles } from '../contract/used-files.ts'
import { DELAY_STEPS } from './delay.ts'
import { type Independence, independenceOf } from './independence.ts'
import { addedOptions, type Findings } from './plays.ts'
import { unplayedText } from './sample/texts.ts'
import { type PlayApart, type Recorded, recordSample } from './sample/trials.ts'
import type { Rehearsing, Stage } from './stage.ts'

export interface Rehearsal extends Findings, Independence {
  /** A few episodes with which peers compare their environment, or the clause that says why there are none. */
  readonly sample?: Recorded | string
  /** The local files that the environment reads. Null for an installed package. */
  readonly files?: UsedFiles | null
  /** The number of steps for which no observation shows an action. Set only if that was looked for, and found. */
  readonly delay?: number
}

/** The time allowed for the search for a hidden delay, in milliseconds. A slower environment goes without it. */
const DELAY_MS = 8_000

/** Rejects only if a single instance fails. */
export async function rehearse(stage: Stage, how: Rehearsing): Promise<Rehearsal> {
  const found = await playChecks(stage, how)
  const hasTime = how.depth === 'thorough' || DELAY_STEPS * found.stepMs < DELAY_MS
  if (!how.seeksDelay || !hasTime || found.sharing === 'exclusive') return found

  // Episodes that differ in one action show how long the environment hides it.
  how.doing?.('a few short episodes show how soon an action takes effect')
  if (found.sharing === 'shared') await stage.clear()
  // The offsets count the inputs of the whole observation.
  const ofActor = how.criticOnly?.length ? { [PARTS_LEFT_OUT]: how.criticOnly.map((key) => `observation.${key}`), [OFFSETS]: [] } : {}
  const delay = await stage.delay({ ...addedOptions(found), ...ofActor }).catch(() => 0)
  return delay > 0 ? { ...found, delay } : found
}

async function playChecks(stage: Stage, how: Rehearsing): Promise<Rehearsal> {
  const { depth, doing, forPeers } = how

  // 1. One instance shows the speed, the faults, and what the observations hold. Some simulators start only once in a process.
  doing?.('one instance plays a few random steps')
  const alone = await stage.alone(depth).catch((error: unknown) => {
    if (!how.canIsolate || isStall(error)) throw error
    return stage.clear().then(() => stage.alone(depth))
  })

  // 2. Further instances repeat those steps, which shows whether they may share a process.
  const found = { ...alone.findings, ...(await independenceOf(stage, alone, how)) }
  if (forPeers === undefined || found.sharing === 'exclusive') return found

  // 3. A few episodes are played in two processes, and what repeats is the run's sample.
  doing?.('a few episodes are played twice, for other peers to compare')
  if (found.sharing === 'shared') await stage.clear()
  const added = addedOptions(found)
  const play: PlayApart = (sample, hashSeed) => (sample === null ? stage.sample(added) : stage.repeatSample(added, sample, hashSeed))
  const sample =
    forPeers.refusal ??
    (await recordSample(play, forPeers.hashSeeds, alone.inPython && found.sharing === 'independent').catch(unplayedText))

  // 4. The files that an instance reads belong to the run too.
  return { ...found, sample, files: stage.files(added) }
}

/** A call that hung once would cost its whole time-out again. */
function isStall(error: unknown): boolean {
  return error instanceof GrapevineError && (error.data.stalled !== undefined || error.data.silentMs !== undefined)
}

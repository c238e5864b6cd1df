/** Records a new run's sample before training, if a further instance would later empty a file that training writes. */
import { resolve } from 'node:path'
import { grant } from '../../envs/grants.ts'
import { otherHashSeeds } from '../../envs/python/life/spawn-options.ts'
import { COPIES_FOLDER } from '../../envs/role.ts'
import { type PlayApart, type Recorded, recordSample } from '../../envs/sample/trials.ts'
import { sourceOf } from '../../envs/source.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import { samplePlayer } from '../../platform/node/threads/sample-thread.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'

export class EarlySample {
  /** Null unless the sample was recorded before training. */
  recorded: Promise<Recorded> | null = null
  /** Set this for a peer that joins or resumes, whose run has its sample already. */
  isNeedless = false
  readonly #dataDir: string
  readonly #signal: AbortSignal

  constructor(dataDir: string, signal: AbortSignal) {
    this.#dataDir = dataDir
    this.#signal = signal
  }

  /** Returns the recording, or null if none is granted. A failure to record is kept in `recorded`, and ends no run. */
  readonly beforeTraining = (learner: LearnerSettings, sharedFile: string): (() => Promise<void>) | null => {
    if (this.isNeedless || grant('sample', { ...limitsOf(learner), sharedFile }).when !== 'before training') return null
    const { id, options } = learner.environment
    const use = { role: 'check', expendable: sharedFile, copies: resolve(this.#dataDir, COPIES_FOLDER) } as const
    return async () => {
      this.recorded = recordRunSample(id, samplePlayer(learner.modules, { id, options, use }, this.#signal))
      await this.recorded.catch(() => undefined)
      this.#signal.throwIfAborted()
    }
  }
}

export function recordRunSample(id: string, player: PlayApart): Promise<Recorded> {
  return recordSample(player, sourceOf(id).inPython ? otherHashSeeds(1) : [])
}

/** Does the slow work for a run's sample apart from everything else: each play gets a new thread, and in Python also a new process. */
import { folded } from '../../../envs/identity/files/fold.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import type { ListedFolders } from '../../../envs/loading/listed-folders.ts'
import type { RunSample } from '../../../envs/rehearsal/sample/format.ts'
import { playOnce, type SampleJob } from '../../../envs/rehearsal/sample/play-once.ts'
import type { PlayApart } from '../../../envs/rehearsal/sample/trials.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { ClientThread } from '../clients/thread.ts'
import { SAMPLE_PLAY_MS } from '../limits.ts'

type Thread = ClientThread<'sample'>

let ahead: Thread | null = null

/** Starts the thread of the next play now, so that it has loaded its code by then. The returned function ends it if it got no play. */
export function loadSampleAhead(): () => Promise<void> {
  const thread = ahead ?? newThread()
  ahead = thread
  return async () => {
    if (ahead !== thread) return
    ahead = null
    await thread.end()
  }
}

/** The module's output is discarded, because the training instances print the same. */
function newThread(): Thread {
  const failed = (clause: string) => new GrapevineError('environment_failed', 'local', `In the sample's episodes, ${clause}.`)
  return new ClientThread('sample', { limitMs: SAMPLE_PLAY_MS, failed, isSilent: true })
}

/** A play rejects when `signal` aborts, after it has closed its instance. */
export function samplePlayer(modules: readonly OwnModule[], job: Omit<SampleJob, 'sample' | 'hashSeed'>, signal?: AbortSignal): PlayApart {
  return async (sample, hashSeed) => {
    signal?.throwIfAborted()
    // An environment that the user's program registered exists only in this thread.
    if (modules.length === 0 && !sourceOf(job.id).bundled) return playOnce({ ...job, sample }, { nowMs: () => performance.now() })
    return inNewThread((thread) => thread.call('play', modules, { ...job, sample, hashSeed }), signal)
  }
}

/** The digests of the files in the listed folders that the environment reads from. */
export async function listedDigests({ paths, read }: ListedFolders, signal: AbortSignal): Promise<RunSample['listed']> {
  if (read.length === 0) return []
  const files = read.map((name) => paths.get(name)!)
  const digests = await inNewThread((thread) => thread.call('digests', files), signal)
  return folded(
    read.map((name, i) => [name, digests[i]!]),
    new Set(),
    null,
  )
}

async function inNewThread<T>(call: (thread: Thread) => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  signal?.throwIfAborted()
  const thread = ahead ?? newThread()
  ahead = null
  const end = () => thread.end()
  signal?.addEventListener('abort', end)
  try {
    return await call(thread)
  } finally {
    signal?.removeEventListener('abort', end)
    await end()
  }
}

/** Does the slow work for a run's sample apart from everything else: each play gets a new thread, and in Python also a new process. */
import { folded } from '../../../envs/identity/files/fold.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import type { ListedFolders } from '../../../envs/loading/listed-folders.ts'
import type { RunSample } from '../../../envs/rehearsal/sample/format.ts'
import { playOnce, type SampleJob } from '../../../envs/rehearsal/sample/play-once.ts'
import type { PlayApart } from '../../../envs/rehearsal/sample/trials.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { GrapevineError } from '../../../util/errors.ts'
import type { SampleCalls } from '../entries/sample-worker.ts'
import { LEARNER_STOP_MS, SAMPLE_PLAY_MS } from '../limits.ts'
import { CalledThread, type ThreadFailure } from '../threads/called-thread.ts'
import type { ResultOf } from '../threads/serve-calls.ts'

let ahead: CalledThread<SampleCalls> | null = null

/** Starts the thread of the next play now, so that it has loaded its code by then. The returned function ends it if it got no play. */
export function loadSampleAhead(): () => Promise<void> {
  const thread = ahead ?? newThread()
  ahead = thread
  return async () => {
    if (ahead !== thread) return
    ahead = null
    await thread.terminate()
  }
}

/** The module's output is discarded, because the training instances print the same. */
function newThread(): CalledThread<SampleCalls> {
  return new CalledThread<SampleCalls>('sample-worker', { name: 'sample', stdout: true, stderr: true }, errorOf)
}

/** A play rejects when `signal` aborts, after it has closed its instance. */
export function samplePlayer(modules: readonly OwnModule[], job: Omit<SampleJob, 'sample' | 'hashSeed'>, signal?: AbortSignal): PlayApart {
  return async (sample, hashSeed) => {
    signal?.throwIfAborted()
    // An environment that the user's program registered exists only in this thread.
    if (modules.length === 0 && !sourceOf(job.id).bundled) return playOnce({ ...job, sample }, { nowMs: () => performance.now() })
    return inNewThread('play', [modules, { ...job, sample, hashSeed }], signal)
  }
}

/** The digests of the files in the listed folders that the environment reads from. */
export async function listedDigests({ paths, read }: ListedFolders, signal: AbortSignal): Promise<RunSample['listed']> {
  if (read.length === 0) return []
  const digests = await inNewThread('digests', [read.map((name) => paths.get(name)!)], signal)
  return folded(
    read.map((name, i) => [name, digests[i]!]),
    new Set(),
    null,
  )
}

async function inNewThread<Name extends keyof SampleCalls>(
  name: Name,
  args: Parameters<SampleCalls[Name]>,
  signal: AbortSignal | undefined,
): Promise<ResultOf<SampleCalls, Name>> {
  signal?.throwIfAborted()
  const thread = ahead ?? newThread()
  ahead = null
  const end = () => thread.end(LEARNER_STOP_MS)
  signal?.addEventListener('abort', end)
  try {
    return await thread.call(name, args, { deadline: { progress: () => 0, limitMs: SAMPLE_PLAY_MS, pollMs: SAMPLE_PLAY_MS / 4 } })
  } finally {
    signal?.removeEventListener('abort', end)
    await end()
  }
}

function errorOf(failure: ThreadFailure): GrapevineError {
  const how = { ended: 'was stopped', exited: 'ended its thread', stalled: `took more than ${SAMPLE_PLAY_MS / 1_000} s` }
  return new GrapevineError(
    'environment_failed',
    'local',
    `It ${failure.kind === 'threw' ? `threw "${failure.message}"` : how[failure.kind]}.`,
  )
}

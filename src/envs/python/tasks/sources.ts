/**
 * The files that a custom Python environment uses, which peers compare. The Python process that first inspects the environment reports them
 * (python/server/grapevine_bridge/files.py).
 */

import type { FileSource } from '../../contract/used-files.ts'
import { pickleOrigin } from '../../identity/files/digest.ts'
import { DIGEST_DIGITS } from '../../identity/files/limits.ts'
import { pickleDigests, rawDigests } from '../../identity/files/upgrade-digests.ts'
import { type PythonTask, versionOf } from '../../identity/python-names.ts'
import type { Description } from './form.ts'

export function pythonSources(task: PythonTask, described: (options: Readonly<Record<string, unknown>>) => Description): FileSource {
  return {
    used: ({ maxEpisodeSteps: _, ...options }) => ('file' in task || 'module' in task ? (described(options).files ?? null) : null),
    packages: ({ maxEpisodeSteps: _, ...options }) => described(options).packages ?? [],
    pickle: () => ('file' in task ? pickleDigests(task.file) : null),
    origin: () => ('file' in task ? pickleOrigin(task.file).origin : undefined),
    rawVersions: () => ('file' in task ? rawDigests(task.file).map((digest) => versionOf(task, digest.slice(0, DIGEST_DIGITS))) : []),
  }
}

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchAbsurdValues } from '../../src/daemon/warnings/absurd-values.ts'
import type { PeerStatus } from '../../src/observe/events.ts'
import type { Progress } from '../../src/ports/learner.ts'

test('an absurd value is warned of with its peer, and again when there are ten times as many', () => {
  const warnings: string[] = []
  const onProgress = (listener: (progress: Progress) => void) => {
    for (const count of [0, 1, 1, 9, 10])
      listener({ absurd: count === 0 ? undefined : { count, last: 'gave the reward -1e9.' } } as Progress)
    return () => undefined
  }
  const status = () => ({ peer: 'id', peerName: 'desk' }) as PeerStatus
  watchAbsurdValues({ onProgress }, { status, warn: (code, message) => warnings.push(`${code}: ${message}`) })
  const first = 'absurd_value: An environment of peer desk gave the reward -1e9.'
  assert.deepEqual(warnings, [first, `${first} Such values so far: 10.`])
})

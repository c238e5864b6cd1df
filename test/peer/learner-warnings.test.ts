import assert from 'node:assert/strict'
import { test } from 'node:test'
import { warnOfReplay, watchActors } from '../../src/daemon/warnings/learner.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import type { Run } from '../../src/peer/run/run.ts'
import type { Progress } from '../../src/ports/learner.ts'

/** A run of `algorithm` whose learner reports what it is told to. */
function runOf(algorithm: string) {
  let tell: (progress: Progress) => void = () => undefined
  const learner = {
    onProgress(listener: (progress: Progress) => void) {
      tell = listener
      return () => {
        tell = () => undefined
      }
    },
  }
  const manifest = { algorithm: { id: algorithm } }
  const run = { learner, manifest } as unknown as Run
  return { run, report: (actors: Progress['actors']) => tell({ actors } as Progress) }
}

test('threads that an algorithm has no use for are mentioned once, in one sentence', () => {
  const events: PeerEvent[] = []
  watchActors(runOf('ppo').run, 2, (event) => events.push(event))
  watchActors(runOf('ppo').run, 0, (event) => events.push(event))
  watchActors(runOf('impala').run, 2, (event) => events.push(event))
  assert.deepEqual(events, [
    {
      event: 'warning',
      code: 'actors_unused',
      message: "ppo steps its environments in the learner's own thread; --actors 2 changes nothing.",
    },
  ])
})

test('a cause of restarts is told once, and their number whenever it is ten times as large', () => {
  const events: PeerEvent[] = []
  const { run, report } = runOf('a3c')
  watchActors(run, 2, (event) => events.push(event))
  report(null)
  report({ restarts: 0, lastFault: null })
  report({ restarts: 1, lastFault: 'Actor 1 was started again: the door is stuck.' })
  report({ restarts: 1, lastFault: 'Actor 1 was started again: the door is stuck.' })
  for (const restarts of [2, 9, 10, 11, 12]) report({ restarts, lastFault: `Actor ${restarts} was started again: the door is stuck.` })
  report({ restarts: 13, lastFault: 'Actor 0 was started again: no key.' })
  assert.deepEqual(
    events.map((event) => (event.event === 'warning' ? [event.code, event.message] : event)),
    [
      ['actor_restarted', 'Actor 1 was started again: the door is stuck. Restarts so far: 1.'],
      ['actor_restarted', 'Actor 10 was started again: the door is stuck. Restarts so far: 10.'],
      ['actor_restarted', 'Actor 0 was started again: no key. Restarts so far: 13.'],
    ],
  )
})

test('a learner that goes on without its replay memory says when it learns again', () => {
  const warned = (steps: number, statistics: Record<string, number>) => {
    const events: PeerEvent[] = []
    const manifest = { algorithm: { id: 'apex', hyperparameters: { learningStarts: 5_000 } } }
    warnOfReplay({ learner: { progress: () => ({ steps, statistics }) }, manifest } as unknown as Run, (event) => events.push(event))
    return events
  }
  assert.deepEqual(warned(500, { 'replay/size': 0 }), [
    {
      event: 'warning',
      code: 'replay_empty',
      message:
        'The replay buffer starts empty, so this peer learns again after 5,000 steps, and never if it is resumed before; a stop saves the buffer, and --checkpoint-replay also keeps it through a crash.',
    },
  ])
  for (const [steps, statistics] of [
    [0, { 'replay/size': 0 }],
    [500, { 'replay/size': 500 }],
    [500, {}],
  ] as const)
    assert.deepEqual(warned(steps, statistics), [])
})

/** What every environment whose agents enter and leave must do, by hand. `open` names the environment of test/support/shifts.ts with these options. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { VectorEnvironment } from '../../src/envs/contract/types.ts'
import { makeEnv, makeVectorEnv } from '../../src/envs/registry.ts'
import { checkEnvironment } from '../../src/envs/rehearsal/check/check.ts'
import { sampleVector } from '../../src/envs/rehearsal/random-play.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { seededRandom } from '../../src/util/random.ts'

type Options = Readonly<Record<string, unknown>>
type Open = (options: { spans: number[][]; cut?: boolean; masked?: boolean }) => { id: string; options: Options }

/** For each step, each row as "reward, how it ended and where > next observation"; then closes. */
function trace(vector: VectorEnvironment, steps: number): string[] {
  const out = allocateBuffers(vector)
  const { absent, over, present } = vector.team!
  const width = out.observations.length / vector.count
  const row = (values: Float32Array, i: number) => values.subarray(i * width, (i + 1) * width).join('')
  const next = (i: number) => `${present[i] === 1 ? row(out.observations, i) : '-'}`
  const ending = (i: number) => {
    const flags = `${out.terminated[i] === 1 ? ' terminated' : ''}${out.truncated[i] === 1 ? ' truncated' : ''}`
    return absent[i] === 1 ? `absent${flags}` : `${out.rewards[i]}${flags}${flags && ` ${row(out.finalObservations, i)}`}`
  }
  vector.reset(0, out.observations)
  const lines = [[0, 1].map(next).join(' | ')]
  for (let step = 0; step < steps; step++) {
    vector.step(new Int32Array(vector.count).fill(3), out)
    lines.push(`${[0, 1].map((i) => `${ending(i)} > ${next(i)}`).join(' | ')}${over[0] === 1 ? ' | over' : ''}`)
  }
  vector.close()
  return lines
}

/** The return and length that all episodes of random actions have. */
export function randomEpisodes(id: string, options: Options): string[] {
  const vector = makeVectorEnv(id, 2, options, { first: 0, tell: assert.fail })
  const { returns, lengths } = sampleVector(vector, { seed: 1, random: seededRandom(1), steps: 30, nowMs: () => 0, continues: () => true })
  vector.close()
  return [...new Set(returns.map((value, i) => `${value} in ${lengths[i]}`))]
}

export function agentsContract(open: Open): void {
  const vectorOf = (given: Parameters<Open>[0], more: Options = {}) => {
    const { id, options } = open(given)
    return makeVectorEnv(id, 2, { ...options, ...more })
  }
  const overlapping = [
    [0, 2],
    [1, 3],
  ]

  test('an agent has its own first observation and its own end', () => {
    assert.deepEqual(trace(vectorOf({ spans: overlapping }), 3), [
      '10 | -',
      '1 > 11 | absent terminated > 21',
      '1 terminated 12 > - | 1 > 22',
      'absent terminated > 10 | 1 terminated 23 > - | over',
    ])
  })

  test('an agent that is truncated early is bootstrapped from its own last observation', () => {
    assert.deepEqual(trace(vectorOf({ spans: overlapping, cut: true }), 3).slice(2), [
      '1 truncated 12 > - | 1 > 22',
      'absent terminated > 10 | 1 truncated 23 > - | over',
    ])
  })

  test('a time limit truncates those who acted, as an option and as a wrapper', () => {
    const spans = [
      [0, 1],
      [0, 9],
    ]
    const expected = ['10 | 20', '1 terminated 11 > - | 1 > 21', 'absent terminated > 10 | 1 truncated 22 > 20 | over']
    assert.deepEqual(trace(vectorOf({ spans }, { maxEpisodeSteps: 2 }), 2), expected)
    assert.deepEqual(trace(wrapVector(vectorOf({ spans }), [{ id: 'timeLimit', options: { steps: 2 } }]), 2), expected)
  })

  test('stacked frames of an agent begin when it enters', () => {
    const stacked = wrapVector(vectorOf({ spans: overlapping }), [{ id: 'frameStack', options: { frames: 2 } }])
    assert.deepEqual(trace(stacked, 2).slice(1), ['1 > 1011 | absent terminated > 2121', '1 terminated 1112 > - | 1 > 2122'])
  })

  for (const [name, spans, episode] of [
    [
      'one that enters late',
      [
        [0, 10],
        [5, 10],
      ],
      '7.5 in 10',
    ],
    [
      'a first one that enters late',
      [
        [5, 10],
        [0, 10],
      ],
      '7.5 in 10',
    ],
    [
      'one that enters as the other leaves',
      [
        [0, 5],
        [5, 10],
      ],
      '5 in 10',
    ],
    [
      'one that never enters',
      [
        [0, 10],
        [0, 4],
        [10, 10],
      ],
      '7 in 10',
    ],
  ] as const) {
    test(`with masks and ${name}, the return is the mean over those who took part, and the check passes`, () => {
      const { id, options } = open({ spans: spans.map((span) => [...span]), masked: true })
      assert.deepEqual(randomEpisodes(id, options), [episode])
      assert.deepEqual(
        checkEnvironment(() => makeEnv(id, options), 25),
        [],
      )
    })
  }
}

/** The names and layouts that files of demonstrations have, and the episodes that are read from them. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { MAX_EPISODES } from '../../src/learn/demonstrations/limits.ts'
import { readEpisodes, type Spaces } from '../../src/learn/demonstrations/read.ts'
import { wrapEpisodes } from '../../src/learn/demonstrations/wrapped.ts'
import type { NumericArray } from '../../src/ports/demonstrations.ts'
import { observationsOf } from '../support/demonstrations.ts'
import { presetSettings } from '../support/preset-settings.ts'

const SPACES: Spaces = { observationSpace: boxSpace([2], 0, 99), actionSpace: { kind: 'discrete', n: 2 }, masked: false }

type File = Readonly<Record<string, readonly unknown[] | NumericArray>>

function arraysOf(file: File) {
  const shapeOf = (value: unknown): number[] => (Array.isArray(value) ? [value.length, ...shapeOf(value[0])] : [])
  const arrayOf = (value: File[string]) =>
    'data' in value ? value : { shape: shapeOf(value), data: Float32Array.from(value.flat(9) as number[]) }
  return new Map(Object.entries(file).map(([name, value]) => [name, () => arrayOf(value)]))
}

/** Each episode as the first numbers of its observations, with T if it terminated. Warnings follow. */
function read(file: File, spaces: Partial<Spaces> = {}): string {
  const warnings: string[] = []
  const episodes = readEpisodes(arraysOf(file), { ...SPACES, ...spaces }, 2, { isReplayed: true, warn: (text) => warnings.push(text) })
  const texts = episodes.map(
    (episode) =>
      observationsOf(episode, 2)
        .filter((_, i) => i % 2 === 0)
        .join('') + (episode.terminated ? 'T' : ''),
  )
  return [texts.join(' '), ...warnings].join('; ')
}

const digits = (text: string) => [...text].map(Number)
const seen = (text: string) => digits(text).map((digit) => [digit, digit])
const rows = <T>(text: string, of: (text: string) => T) => text.split(' ').map(of)

/** Two steps that terminate, three until the time limit, and one that terminates. */
const STEPS = { observations: seen('124568'), next_observations: seen('235679'), actions: digits('010101'), rewards: digits('111111') }
const [TERMINATED, TRUNCATED, DONE] = [digits('010001'), digits('000010'), digits('010011')]
const RIGHT = '123T 4567 89T'

test('every pair of flags gives the same episodes, in any spelling', () => {
  for (const flags of [
    { terminals: TERMINATED, timeouts: TRUNCATED },
    { dones: DONE, timeouts: TRUNCATED },
    { terminals: DONE, timeouts: TRUNCATED },
    { terminals: TERMINATED, dones: DONE },
    { terminated: TERMINATED, done: DONE },
    { dones: DONE, truncateds: TRUNCATED },
    { Terminateds: TERMINATED, 'TimeLimit.truncated': TRUNCATED },
    { is_terminal: TERMINATED, is_last: DONE, is_first: digits('101001') },
    { terminations: TERMINATED },
    { terminations: digits('101'), episode_lengths: [2, 3, 1] },
    { terminated: TERMINATED, episode_index: digits('001112') },
  ])
    assert.equal(read({ ...STEPS, ...flags }), RIGHT, Object.keys(flags).join())
})

test("the environment's time limit tells truncations where the file does not", () => {
  const imitation = { obs: seen('123456789'), acts: STEPS.actions, rews: STEPS.rewards, terminal: [1, 1, 1], indices: [2, 5] }
  for (const file of [imitation, { ...STEPS, dones: DONE }, { ...STEPS, episode_lengths: [2, 3, 1] }])
    assert.equal(read(file, { timeLimit: 3 }), RIGHT)
  const { actions, rewards } = STEPS
  assert.equal(read({ obs: seen('124568'), actions, rewards, episode_starts: digits('101001') }, { timeLimit: 3 }), '122T 4566 88')
  assert.match(read({ obs: seen('123456'), actions, rewards, dones: digits('010101') }), /^122T 344T 566T; 3 episodes end after 2 steps/)
})

test('an array that looks like a flag and is not read is named', () => {
  assert.match(
    read({ ...STEPS, terminals: TERMINATED, trunacted: TRUNCATED, time_limit_hit: TRUNCATED }),
    /"trunacted", "time_limit_hit" are not read/,
  )
  assert.throws(() => read({ ...STEPS, over: DONE }), /no array "terminations" or "dones".*rewards, over/)
  assert.throws(() => read({ ...STEPS, indices: [5, 2] }), /"indices" does not divide the 6 steps/)
  assert.throws(() => read({ ...STEPS, dones: [0, 1] }), /"dones" has 2 values/)
})

test('arrays stacked by episode lose their padding', () => {
  const steps = { actions: rows('110 111 100', digits), rewards: rows('110 111 100', digits) }
  const [observations, terminations] = [rows('1230 4567 8900', seen), rows('010 000 100', digits)]
  assert.equal(read({ ...steps, observations, terminations }), RIGHT)
  assert.equal(read({ ...steps, observations, lengths: [2, 3, 1] }), RIGHT)
  assert.equal(read({ ...steps, observations }), RIGHT)
  assert.equal(read({ ...steps, observations: rows('1233 4567 8999', seen), dones: rows('011 001 111', digits) }, { timeLimit: 3 }), RIGHT)
  assert.equal(read({ observations: rows('12 34 56', seen), actions: rows('01 01 01', digits) }), '122 344 566')
})

test('the arrays of a replay buffer are read by environment, across its wrap-around and without its unused rows', () => {
  const column = (text: string) => rows(text, (row) => digits(row).map((digit) => [digit]))
  const buffer = {
    ...{ observations: rows('14 25 86 00', seen), next_observations: rows('25 36 97 00', seen), actions: column('11 11 11 00') },
    ...{ rewards: rows('11 11 11 00', digits), dones: rows('00 10 11 00', digits), timeouts: rows('00 00 01 00', digits) },
  }
  assert.equal(read(buffer), '123T 89T 4567')
  const wrapped = { observations: rows('5 1 2', seen), next_observations: rows('6 2 3', seen), actions: column('1 1 1') }
  assert.equal(read({ ...wrapped, rewards: column('1 1 1'), dones: column('0 0 1') }), '56 123T')
  assert.match(read(buffer, { actionSpace: boxSpace([1], -2, 2) }), /all actions lie in \[-1, 1\]/)
})

test('images with their channels first are turned', () => {
  const file = { observations: [[rows('123 456', digits), rows('789 000', digits)]], actions: [0] }
  const [episode] = readEpisodes(arraysOf(file), { ...SPACES, observationSpace: boxSpace([2, 3, 2], 0, 9) }, 12)
  assert.equal(observationsOf(episode!, 12).subarray(0, 12).join(''), '172839405060')
})

test('pairs without rewards leave the reward normaliser empty', () => {
  const episodes = readEpisodes(arraysOf({ obs: seen('123'), acts: digits('010') }), SPACES, 2)
  const wrappers = ['normaliseObservations', 'normaliseRewards'].map((id) => ({ id, options: {} }))
  const { normalisers } = wrapEpisodes(episodes, SPACES, { ...presetSettings('ppo', 'MountainCar-v0'), wrappers })
  assert.deepEqual([episodes[0]!.lacksRewards, normalisers.map(({ count }) => count)], [true, [4, 0]])
})

test('one episode over the limit is refused by its name', () => {
  const steps = MAX_EPISODES + 1
  const ones = { shape: [steps], data: new Uint8Array(steps).fill(1) }
  const file = { observations: { shape: [steps, 2], data: new Uint8Array(2 * steps) }, actions: ones, terminations: ones }
  assert.throws(() => read(file), /250,001 episodes, over the limit of 250,000/)
})

/** `--share-experience auto`: what a founder decides, by what its task takes on its machine. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type TaskTimes, withSharingChosen } from '../../src/peer/joining/sharing-choice.ts'
import { resolveSettings } from '../../src/settings/settings.ts'

const SLOW: TaskTimes = { stepMs: 5, collecting: 0.9, bytesPerSecond: 4_000 }

async function chosen(times: TaskTimes, flags: Readonly<Record<string, unknown>> = {}) {
  const settings = resolveSettings({
    ...{ command: 'start', addresses: [], file: null, randomSeed: 1 },
    flags: { algo: 'ppo', 'share-experience': 'auto', ...flags },
  })
  const { run } = await withSharingChosen(settings, async () => times)
  assert.ok('found' in run)
  return run.found
}

test('a slow task is collected together while that pays, and averaged as without the flag otherwise', async () => {
  const without = await chosen(SLOW, { 'share-experience': undefined })
  const sharing = 'peers collect together; a second machine: about 1.8 times sooner'
  assert.deepEqual(await chosen(SLOW), { ...without, sharing, experienceShare: 1, sharesWhilePaying: true })
})

test('what speaks against it is told, and the run is as without the flag', async () => {
  const { sharing: _, ...without } = await chosen(SLOW, { 'share-experience': undefined })
  for (const [times, flags, why] of [
    [{ ...SLOW, stepMs: 0.0123, collecting: 0.4 }, {}, 'a step takes 0.012 ms, and updates most of the time'],
    [SLOW, { lan: true }, 'only peers that know each other share experience (--trust)'],
    [{ ...SLOW, bytesPerSecond: 3e6 }, { lan: true, trust: true }, 'what one sees takes 24 Mbit/s to each of the others'],
    [SLOW, { algo: 'a3c' }, 'a3c cannot do otherwise'],
  ] as const) {
    const { sharing, ...found } = await chosen(times, flags)
    assert.equal(sharing, `peers average, and each collects for itself: ${why}`)
    if (!('algo' in flags)) assert.deepEqual(found, without)
  }
})

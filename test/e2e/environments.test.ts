/** A2C (PPO for games) on every built-in environment without an error: each in memory, and one of each kind in a real daemon, as the library starts it. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { listEnvironments } from '../../src/envs/registry.ts'
import { createPeer, type PeerEvent } from '../../src/index.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { presetSettings } from '../support/preset-settings.ts'

const STEPS = 2_000

describe('a learner learns', () => {
  for (const { id, players } of listEnvironments()) {
    test(`from ${id}`, async (context) => {
      const learner = await createLearner(presetSettings(players === 2 ? 'ppo' : 'a2c', id))
      context.after(() => learner.dispose())
      const parametersNow = () => {
        const parameters = new Float32Array(learner.description.parameterCount)
        learner.snapshot({ parameters, target: null })
        return parameters
      }
      const before = parametersNow()
      while (learner.progress(false, null).steps < STEPS) learner.update()
      assert.equal(learner.progress(false, null).statistics['train/skipped_updates'], 0)
      const after = parametersNow()
      assert.ok(after.every(Number.isFinite))
      assert.notDeepEqual(after, before)
    })
  }
})

describe('a2c trains in a daemon', { concurrency: true }, () => {
  // Continuous actions, pictures, and several agents.
  for (const id of ['LunarLanderContinuous-v3', 'MinAtar/Seaquest-v1', 'Spread-v0']) {
    test(`on ${id}`, async (context) => {
      const dataDir = mkdtempSync(join(tmpdir(), 'grapevine-environment-'))
      const peer = createPeer({ env: id, algo: 'a2c', until: `steps=${STEPS}`, 'data-dir': dataDir })
      context.after(async () => {
        await peer.stop()
        rmSync(dataDir, { recursive: true, force: true })
      })
      const events: PeerEvent[] = []
      peer.on((event) => void events.push(event))
      await peer.start()
      await peer.finished
      const last = events.at(-1)
      assert.ok(last?.event === 'stopped' && last.steps >= STEPS, JSON.stringify(last))
      assert.deepEqual(
        events.filter(({ event }) => ['error', 'warning', 'refused'].includes(event)),
        [],
      )
    })
  }
})

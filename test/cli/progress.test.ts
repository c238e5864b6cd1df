import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withProgress } from '../../src/session/results/progress.ts'
import { drawn, type Look } from '../../src/util/control-characters.ts'

/** What an evaluation writes whose steps end at these times. */
async function written(isTerminal: boolean, timesMs: readonly number[]): Promise<string> {
  let text = ''
  let nowMs = 0
  const write = (more: string, look?: Look) => {
    text += drawn(more, look)
  }
  await withProgress(
    { isTerminal, columns: 44, write },
    (progress) => {
      for (const [played, ms] of timesMs.entries()) {
        nowMs = ms
        progress({ played, episodes: 100, steps: 1_000 * played }, 'policy 2 of 5')
      }
    },
    () => nowMs,
  )
  return text
}

test('a short evaluation is silent, a log gets a line every 10 s, and a terminal is left clean', async () => {
  assert.equal(await written(true, [100, 900]), '')
  assert.match(await written(false, [9_000, 10_000, 19_000]), /^evaluating policy 2 of 5: 1 of 100 episodes, 1,000 steps, 10(\.0)? s\n$/)
  assert.equal(await written(true, [500, 1_000, 1_001]), '\r\u001b[2Kevaluating policy 2 of 5: 1 of 100 episodes\r\u001b[2K')
})

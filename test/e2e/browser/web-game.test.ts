/** The example that trains through Chromium, run by its documented command: its policy plays inside the page, and Ctrl-C ends it. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { launchBrowser, skipWithoutBrowser } from '../../support/browser.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { ROOT } from '../../support/tiers.ts'

const EXAMPLE = 'scripts/examples/web-game'
/** It only ends what hangs. */
const TIMEOUT_MS = 600_000

type State = { view: unknown; score: number; isOver: boolean }
declare const game: { reset(seed: number): State; tick(move: number): State; player(view: unknown): number }

/** The parts of a clone that the example needs. The package is built here, because the clone's dist may be older than its sources. */
function freshClone(): string {
  const clone = scratchFolder()
  cpSync(join(ROOT, 'package.json'), join(clone, 'package.json'))
  cpSync(join(ROOT, EXAMPLE), join(clone, EXAMPLE), { recursive: true, filter: (path) => !path.endsWith('.safetensors') })
  symlinkSync(join(ROOT, 'test'), join(clone, 'test'), 'junction')
  execFileSync(process.execPath, [join(ROOT, 'scripts/build.ts'), join(clone, 'dist'), '--no-types', '--no-prebuild'])
  return clone
}

/** Resolves when the example has printed its link. */
async function runExample(context: TestContext, clone: string) {
  const child = spawn(process.execPath, [`${EXAMPLE}/train.ts`], { cwd: clone, env: { ...process.env, HOME: clone, USERPROFILE: clone } })
  context.after(() => child.kill('SIGKILL'))
  const closed = once(child, 'close')
  let output = ''
  const link = await new Promise<string>((resolve, reject) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => {
        output += text
        const [, found] = /^Watch the policy play at (\S+) /m.exec(output) ?? []
        if (found !== undefined) resolve(found)
      })
    closed.then(() => reject(new Error(`The example ended without a link:\n${output}`)), reject)
  })
  return { child, closed, link, output }
}

test('a policy that was trained through Chromium plays in the page', { skip: skipWithoutBrowser, timeout: TIMEOUT_MS }, async (context) => {
  const { child, closed, link, output } = await runExample(context, freshClone())
  const [, policy, random] = /inside the page: policy (\S+), random (\S+),/.exec(output) ?? []
  assert.ok(Number(policy) > Number(random) + 3, output)

  const browser = await launchBrowser()
  context.after(() => browser.close())
  const page = await browser.context.newPage()
  page.setDefaultTimeout(TIMEOUT_MS)
  await page.goto(link)
  await page.getByText('The trained policy is playing').waitFor()
  // From here on the page is alone.
  child.kill('SIGINT')
  assert.deepEqual(await closed, [0, null])

  const [played, ...constant] = await page.evaluate(() =>
    [game.player, () => -1, () => 0, () => 1].map((player) => {
      let sum = 0
      for (let seed = 1_000; seed < 1_100; seed++) {
        let state = game.reset(seed)
        while (!state.isOver) state = game.tick(player(state.view))
        sum += state.score
      }
      return sum / 100
    }),
  )
  context.diagnostic(`policy ${played}, random ${random}, constant actions ${constant.join(', ')}`)
  assert.ok(played! > Math.max(...constant) + 3)

  // The page's own loop asks the policy for its moves.
  await page.evaluate(
    () =>
      new Promise<void>((resolve) => {
        const { player } = game
        game.player = (view) => {
          resolve()
          return player(view)
        }
      }),
  )
})
